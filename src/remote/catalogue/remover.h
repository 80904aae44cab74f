#pragma once
// Finishes the deletions that the catalogue records, once moldau.remote.delete.delay.ms has passed: it removes the
// objects and commits "delete finished". Each broker does that for the partitions of `__remote_log_metadata` that it
// leads, whether or not the topics still exist. One broker also removes the temporary files of killed writers.
// Owned by RemoteStorage; on the first shard.

#include <vector>

#include <moldau/background/scheduler.h>

#include "catalogue/feed.h"
#include "catalogue/store_check.h"
#include "store/bucket.h"

namespace moldau::remote {

class Remover {
 public:
    Remover(runtime::Shard& shard, Feed& feed, StoreCheck& store_check, Bucket& bucket, runtime::Duration interval,
            std::int64_t delay_ms);

    /// Applies to pending deletions too.
    void set_delay(std::int64_t delay_ms);
    /// Reports that deletions may be due.
    void wake() { changed_.notify_all(); }
    /// Returns the size of the finished copies that this broker has yet to remove.
    std::uint64_t pending_bytes() const;
    /// Returns the generation for which due removals wait; a zero id if there is none.
    TopicId other_generation() const { return other_generation_; }
    runtime::Task<void> close();

 private:
    using Batch = std::vector<tiering::SegmentPtr>;

    runtime::Task<void> run();
    runtime::Task<void> tidy_daily();
    /// Returns one for each partition that has due deletions.
    std::vector<Batch> due_batches() const;
    /// Fails while the store has another generation of the cluster, because both have the segments of their common
    /// past.
    runtime::Task<Result<>> confirm_sole_generation();
    runtime::Task<Result<>> finish(const Batch& batch);
    /// Fails with not_found if this broker may see another store, in which every removal would succeed.
    runtime::Task<Result<>> confirm_store(const Batch& batch);
    /// Takes segments from `next` on until a removal fails. Several of these tasks share the arguments.
    runtime::Task<Result<>> remove_objects(const Batch& batch, std::size_t& next, Batch& removed);

    runtime::Shard& shard_;
    Feed& feed_;
    StoreCheck& store_check_;
    Bucket& bucket_;
    const runtime::Duration interval_;
    std::int64_t delay_ms_;
    TopicId other_generation_;
    background::Scheduler scheduler_{shard_};
    runtime::Signal changed_{shard_};
};

}  // namespace moldau::remote
