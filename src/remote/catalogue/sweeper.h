#pragma once
// Starts the deletion of the copies of deleted topics. It acts only on deletions that this process has seen: a topic
// that is merely absent may have been lost with the metadata, and then its copies are all that is left. Each broker
// begins with what is recorded in the partitions of `__remote_log_metadata` that it leads. Owned by RemoteStorage; on
// the first shard.

#include <map>

#include <moldau/background/scheduler.h>

#include "catalogue/feed.h"

namespace moldau::remote {

class Sweeper {
 public:
    Sweeper(runtime::Shard& shard, Feed& feed, runtime::Duration interval)
        : shard_(shard), feed_(feed), interval_(interval) {}

    void on_deleted(TopicId topic);
    runtime::Task<void> close();

 private:
    runtime::Task<void> run();
    runtime::Task<Result<>> sweep(TopicId topic, bool only_led);

    runtime::Shard& shard_;
    Feed& feed_;
    const runtime::Duration interval_;
    std::map<TopicId, runtime::TimePoint> deleted_at_;
    bool has_new_ = false;  ///< since the round has begun
    bool is_running_ = false;
    background::Scheduler scheduler_{shard_};
};

}  // namespace moldau::remote
