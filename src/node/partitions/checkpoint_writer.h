#pragma once
// Writes the checkpoints of one log directory, and knows which log starts are durable. Owned by the partition manager,
// on the first shard.

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <utility>

#include <moldau/storage/log_directory.h>

#include "partition_list.h"

namespace moldau::node {

/// Returns the entries that have changed since the last call, or all. Requires: called on the shard of all
/// `partitions`.
storage::Checkpoints checkpoints_of(const Partitions& partitions, bool everything);

class CheckpointWriter {
 public:
    /// `add_other_logs`, if set, adds the entries of the directory's logs that are not in `table`.
    CheckpointWriter(const runtime::World& world, storage::LogDirectory& directory, const PartitionTable& table,
                     std::function<void(storage::Checkpoints&)> add_other_logs)
        : disk_(world.disk),
          shard_(world.shard(0)),
          directory_(directory),
          table_(table),
          add_other_logs_(std::move(add_other_logs)),
          changed_(shard_) {}

    /// Writes the present offsets of all partitions. Takes the turn itself.
    runtime::Task<Result<>> write();
    /// Completes once the present log starts are on disk, for the partitions that are still in the table.
    runtime::Task<Result<>> write_log_starts(Partitions partitions);
    /// Makes room for a write on a full disk. Returns whether there is more room now.
    runtime::Task<bool> give_up_spare_file();
    /// Returns the entries that have changed since the last call, or all.
    runtime::Task<std::shared_ptr<storage::Checkpoints>> collect(bool everything);

    /// Returns the log start that survives a crash; 0 for a partition that has left the table.
    Offset durable_log_start(replication::Partition& partition) const;
    void on_opened(const storage::TopicPartition& name, Offset durable_start) {
        durable_log_starts_[name] = durable_start;
    }

    /// Waits for the turn. Only its holder writes checkpoints, renames directories or truncates logs. Otherwise entries
    /// that were collected before such a change could be written after it.
    runtime::Task<void> take_turn();
    void end_turn();
    /// Lowers the entries on disk to `limits`. Requires: the caller has the turn.
    runtime::Task<Result<>> lower(const storage::Checkpoints& limits);
    /// Forgets the offsets of a partition whose directory goes away. Requires: the caller has the turn.
    void forget(const storage::TopicPartition& name);

    /// Lets write_log_starts() fail from now on.
    void stop();

 private:
    runtime::Task<void> flush_up_to(replication::Partition& partition, Offset end);
    bool is_in_table(replication::Partition& partition) const;

    runtime::Disk& disk_;
    runtime::Shard& shard_;
    storage::LogDirectory& directory_;
    const PartitionTable& table_;
    const std::function<void(storage::Checkpoints&)> add_other_logs_;
    storage::OffsetsByPartition durable_log_starts_;
    std::uint64_t collected_checkpoints_ = 0;
    bool checkpoints_written_ = false;  ///< the files have all entries that were collected
    bool turn_taken_ = false;
    bool closing_ = false;
    runtime::Signal changed_;  ///< a turn has ended, or stop() was called
};

}  // namespace moldau::node
