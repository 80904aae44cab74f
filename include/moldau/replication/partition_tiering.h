#pragma once
// The job of a tiered replica (ADR 0020): it reads and searches both tiers, and releases local segments. One release
// runs at a time, and ends if the log is truncated while it waits for the disk.

#include <moldau/replication/partition_events.h>
#include <moldau/replication/remote_log.h>
#include <moldau/storage/log.h>

namespace moldau::replication {

class Partition;
class PartitionTools;
struct OffsetOutcome;
struct ReadOutcome;

/// Which records a reader gets.
enum class Isolation : std::int8_t {
    read_uncommitted,  ///< all below the high watermark
    read_committed,    ///< those of committed transactions below the last stable offset
    log_end,           ///< all that there are: for coordinators, who hold their answers back until these are committed
};

class PartitionTiering {
 public:
    PartitionTiering(const Partition& partition, PartitionEvents& events, PartitionTools& tools, storage::Log& log)
        : partition_(partition), events_(events), tools_(tools), log_(log) {}

    void set_remote(std::weak_ptr<RemoteLog> remote);
    std::shared_ptr<RemoteLog> remote() const { return remote_.lock(); }
    /// Lets pending reads try again.
    void on_remote_change() { events_.on_remote_change(); }
    /// For remote retention. Requires: it leads.
    void raise_log_start(Offset start);
    Result<> roll();
    /// Removes the local segments that end by `end`. Requires: remote storage has their records.
    runtime::Task<Result<>> release_local(Offset end);
    /// Drops the local records of a follower or an adopting leader in `epoch`, which goes on at `state.end`.
    /// Errors: would_block; corrupt; io.
    runtime::Task<Result<>> restart_at(storage::LogState state, LeaderEpoch epoch);
    /// Lets the first epoch begin at the log start if compaction has left no record before it.
    Result<> extend_first_epoch();
    /// Returns the segment that holds `offset`, if it is committed, decided and due for its copy.
    Result<std::optional<storage::SegmentExport>> export_segment(Offset offset);
    /// As Partition::find_offset() for a client, in both tiers.
    runtime::Task<OffsetOutcome> search_offset(Timestamp timestamp, LeaderEpoch current_leader_epoch,
                                               Isolation isolation);
    /// Returns true if only search_offset() can answer.
    bool searches_remote_records(Timestamp timestamp) const;
    /// Fills in what `wanted`, before the local start, gives.
    Result<> read_remote_records(const storage::ReadRequest& wanted, ReadOutcome& outcome) const;
    /// Returns the last offset that is copied, or the one after it.
    OffsetOutcome find_tiered_offset(bool is_last_copied) const;

 private:
    /// Returns whether another one may follow.
    runtime::Task<Result<bool>> release_one_segment(Offset end, std::uint64_t truncations);

    const Partition& partition_;
    PartitionEvents& events_;
    PartitionTools& tools_;
    storage::Log& log_;
    std::weak_ptr<RemoteLog> remote_;
    bool is_releasing_ = false;
};

}  // namespace moldau::replication
