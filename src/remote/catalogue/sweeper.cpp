#include "catalogue/sweeper.h"

#include <moldau/base/log.h>

namespace moldau::remote {

using runtime::Task;
using tiering::SegmentState;

namespace {

/// A former leader may record a copy after the deletion.
constexpr runtime::Duration time_for_late_copies = std::chrono::hours(1);
/// A broker that has restarted since the deletion does not know of it, so the others take over its share.
constexpr runtime::Duration time_for_own_share = std::chrono::minutes(10);

}  // namespace

Task<Result<CopiesSnapshot>> delete_copy(runtime::Shard& home, runtime::Shard& first, Feed& feed, Bucket& bucket,
                                         tiering::SegmentPtr segment) {
    const auto record = [&](SegmentState state) {
        return runtime::run_on(home, first, [&feed, segment, state] { return feed.record(segment, state); });
    };
    if (segment->state != SegmentState::delete_started) {
        Result<CopiesSnapshot> started = co_await record(SegmentState::delete_started);
        if (!started) co_return started;
        // A late "finished" may have named another location.
        segment = started->copies->find(segment->name);
        if (!segment) co_return started;
    }
    if (const Result<> removed = co_await bucket.remove(home, *segment); !removed)
        co_return std::unexpected(removed.error());
    co_return co_await record(SegmentState::delete_finished);
}

void Sweeper::on_deleted(TopicId topic) {
    if (is_closed_) return;
    deleted_at_[topic] = shard_.now();
    changed_.notify_all();
    if (!std::exchange(is_running_, true)) runtime::spawn(shard_, run(tasks_.enter()));
}

Task<void> Sweeper::run([[maybe_unused]] runtime::Gate::Hold hold) {
    for (std::string problem; !is_closed_ && !deleted_at_.empty();) {
        // on_deleted() only adds entries meanwhile.
        for (auto each = deleted_at_.begin(); each != deleted_at_.end() && !is_closed_;) {
            const Result<> swept = co_await sweep(each->first, shard_.now() - each->second < time_for_own_share);
            if (!swept && swept.error().code != Errc::would_block && !is_closed_ &&
                std::exchange(problem, swept.error().message) != swept.error().message)
                log::warn("the remote segments of a deleted topic stay for now: {}", problem);
            const bool is_done = shard_.now() - each->second > time_for_late_copies && feed_.is_loaded() &&
                                 feed_.segments_of(each->first, false).empty();
            each = is_done ? deleted_at_.erase(each) : std::next(each);
        }
        if (!is_closed_) co_await changed_.wait(runtime::after(shard_.now(), interval_));
    }
    is_running_ = false;
}

Task<Result<>> Sweeper::sweep(TopicId topic, bool only_led) {
    const std::vector<tiering::SegmentPtr> segments = feed_.segments_of(topic, only_led);
    for (const tiering::SegmentPtr& segment : segments)
        if (const auto deleted = co_await delete_copy(shard_, shard_, feed_, bucket_, segment); !deleted)
            co_return std::unexpected(deleted.error());
    if (!segments.empty())
        log::info("{} remote segments of the deleted topic {} are deleted", segments.size(),
                  segments.front()->name.topic);
    co_return Result<>();
}

Task<void> Sweeper::close() {
    is_closed_ = true;
    changed_.notify_all();
    co_await tasks_.close();
}

}  // namespace moldau::remote
