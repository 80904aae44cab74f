#pragma once
// Truncates the logs of followers in one log directory: saves committed records, lowers the checkpoints, truncates. No
// shard waits for a sync. Owned by the partition manager, on the first shard.

#include <string>
#include <vector>

#include <moldau/storage/saved_tail.h>

#include "checkpoint_writer.h"
#include "replication/replica_fetcher.h"

namespace moldau::node {

class LogTruncator {
 public:
    LogTruncator(const runtime::World& world, storage::LogDirectory& directory, CheckpointWriter& checkpoints)
        : disk_(world.disk),
          shard_(world.shard(0)),
          directory_(directory),
          checkpoints_(checkpoints),
          tail_saved_(shard_) {}

    /// Returns the truncations that failed and should be retried. Called on `home`.
    runtime::Task<std::vector<Truncation>> truncate(runtime::Shard& home, std::vector<Truncation> truncations);

    /// Abandons the truncations that have yet to save committed records.
    void stop() { closing_ = true; }

 private:
    struct TruncationJob;
    runtime::Task<std::vector<Truncation>> run_truncations(std::vector<Truncation> truncations);
    runtime::Task<void> save_tail(TruncationJob& job);
    /// Returns the id of the saved tail.
    runtime::Task<Result<std::string>> write_tail(TruncationJob& job, storage::TailWriter& writer);
    /// Lowers the checkpoints for all queued truncations at once, then truncates the logs.
    runtime::Task<void> truncate_queued();

    runtime::Disk& disk_;
    runtime::Shard& shard_;
    storage::LogDirectory& directory_;
    CheckpointWriter& checkpoints_;
    std::vector<TruncationJob*> queued_truncations_;  ///< their owners wait for the turn
    bool is_saving_tail_ = false;
    bool closing_ = false;
    runtime::Signal tail_saved_;
};

}  // namespace moldau::node
