#pragma once
// Deletes the expired segments of one log directory. It syncs the producers' snapshots, moves the log starts up, writes
// them to the checkpoints, and only then removes files. Owned by the partition manager, on the first shard.

#include <cstdint>
#include <string>
#include <vector>

#include "checkpoint_writer.h"

namespace moldau::node {

/// The logs whose retention is due.
enum class Retained : std::uint8_t { all, compacted };

class LogRetention {
 public:
    /// Delayed removals hold `tasks`.
    LogRetention(const runtime::World& world, storage::LogDirectory& directory, CheckpointWriter& checkpoints,
                 runtime::Gate& tasks)
        : world_(world),
          shard_(world.shard(0)),
          directory_(directory),
          checkpoints_(checkpoints),
          tasks_(tasks),
          stopping_(shard_) {}

    /// Deletes the segments that have expired or are below the log start. On a full disk it gives up the spare file.
    runtime::Task<Result<>> apply(Partitions partitions, Retained which);

    /// Queues partitions whose log starts DeleteRecords has moved, for apply_to_trimmed().
    void add_trimmed(Partitions partitions);
    bool has_trimmed() const { return !trimmed_.empty(); }
    runtime::Task<Result<>> apply_to_trimmed();

    /// Removes the files of deleted segments in the background, after `delay`.
    void remove_later(std::vector<std::string> paths, runtime::Duration delay);

    /// Ends a running apply() early, and lets the delayed removals begin.
    void stop();

 private:
    /// Returns the error that kept segments from being deleted. After a shortage in one log, the others were served.
    runtime::Task<Result<>> remove_expired(const std::vector<Partitions>& by_shard, Retained which);
    runtime::Task<void> remove_files(std::vector<std::string> paths, runtime::Duration delay, runtime::Gate::Hold hold);

    runtime::World world_;
    runtime::Shard& shard_;
    storage::LogDirectory& directory_;
    CheckpointWriter& checkpoints_;
    runtime::Gate& tasks_;
    Partitions trimmed_;
    bool closing_ = false;
    runtime::Signal stopping_;
};

}  // namespace moldau::node
