#pragma once
// The job that the partition manager does for a replica in any role: retention, compaction and checkpoints. It stays
// below the high watermark, and a checkpoint never names more than is on disk.

#include <moldau/replication/partition_events.h>
#include <moldau/replication/sequence_gaps.h>
#include <moldau/replication/transaction_guards.h>
#include <moldau/storage/log.h>

namespace moldau::replication {

class Partition;
class PartitionTools;

/// The offsets of a partition in the checkpoints of the log directory.
struct NotedOffsets {
    Offset recovery_point = no_offset;
    Offset log_start = no_offset;
    Offset first_dirty = no_offset;  ///< no_offset: it was never compacted
    Offset high_watermark = no_offset;
    friend bool operator==(const NotedOffsets&, const NotedOffsets&) = default;
};

class PartitionUpkeep {
 public:
    PartitionUpkeep(const Partition& partition, PartitionEvents& events, PartitionTools& tools, storage::Log& log,
                    TransactionGuards& guards, SequenceGaps& gaps)
        : partition_(partition), events_(events), tools_(tools), log_(log), guards_(guards), gaps_(gaps) {}

    /// Retention by time and size (LogRetention::find_expired): nothing when nothing is due.
    Result<std::optional<storage::Expiry>> find_expired();
    void let_go(const storage::Expiry& expiry);
    /// Of some segments: to be called until nothing comes. Returns the files that may be removed after
    /// file.delete.delay.ms.
    std::vector<std::string> delete_expired();

    Result<std::optional<storage::Cleanable>> find_cleanable();
    /// For the cleaner, which cannot move the log's start or end with it.
    storage::LogCompaction& compaction() { return log_.compaction; }

    /// Returns what the checkpoints are to say from now on; nullopt if they say so since the last call. `again`: the
    /// last one may not have been written.
    std::optional<NotedOffsets> take_noted_offsets(bool again);

    /// Returns whether the log is durable up to `end`, or has failed. Otherwise it sees that a flush runs.
    bool flush_up_to(Offset end);
    /// Lets retention and compaction reach the records before `end`, which the topic's table has.
    void hold_for_table(Offset end);
    /// As Log::close(), on the I/O pool. Requires: Partition::close() has completed.
    Result<> close_log() { return log_.close(); }

 private:
    const Partition& partition_;
    PartitionEvents& events_;
    PartitionTools& tools_;
    storage::Log& log_;
    TransactionGuards& guards_;
    SequenceGaps& gaps_;
    NotedOffsets noted_;  ///< by the last take_noted_offsets()
};

}  // namespace moldau::replication
