#pragma once
// Deletes the copies of deleted topics. It acts only on deletions that this process has seen: a topic that is merely
// absent may have been lost with the metadata, and then its copies are all that is left. Each broker begins with what
// is recorded in the partitions of `__remote_log_metadata` that it leads. Owned by RemoteStorage; on the first shard.

#include <map>

#include "catalogue/feed.h"
#include "store/bucket.h"

namespace moldau::remote {

/// Commits "delete started", removes the objects and commits "delete finished". Returns the copies afterwards.
/// `first`: the feed's shard.
runtime::Task<Result<CopiesSnapshot>> delete_copy(runtime::Shard& home, runtime::Shard& first, Feed& feed,
                                                  Bucket& bucket, tiering::SegmentPtr segment);

class Sweeper {
 public:
    Sweeper(runtime::Shard& shard, Feed& feed, Bucket& bucket, runtime::Duration interval)
        : shard_(shard), feed_(feed), bucket_(bucket), interval_(interval) {}

    void on_deleted(TopicId topic);
    runtime::Task<void> close();

 private:
    runtime::Task<void> run(runtime::Gate::Hold hold);
    runtime::Task<Result<>> sweep(TopicId topic, bool only_led);

    runtime::Shard& shard_;
    Feed& feed_;
    Bucket& bucket_;
    const runtime::Duration interval_;
    std::map<TopicId, runtime::TimePoint> deleted_at_;
    bool is_running_ = false;
    bool is_closed_ = false;
    runtime::Signal changed_{shard_};
    runtime::Gate tasks_{shard_};
};

}  // namespace moldau::remote
