#include "catalogue/sweeper.h"

#include <algorithm>

#include <moldau/base/log.h>
#include <moldau/base/plural.h>

namespace moldau::remote {

using runtime::Task;

namespace {

/// A former leader may record a copy after the deletion.
constexpr runtime::Duration time_for_late_copies = std::chrono::hours(1);
/// A broker that has restarted since the deletion does not know of it, so the others take over its share.
constexpr runtime::Duration time_for_own_share = std::chrono::seconds(5);
/// A restart of all brokers forgets a deletion that is not recorded yet, so the first rounds follow each other quickly.
constexpr runtime::Duration first_sweep_interval = std::chrono::seconds(1);

}  // namespace

void Sweeper::on_deleted(TopicId topic) {
    if (scheduler_.is_stopped()) return;
    deleted_at_[topic] = shard_.now();
    has_new_ = true;
    scheduler_.wake();
    if (!std::exchange(is_running_, true)) scheduler_.spawn(run());
}

Task<void> Sweeper::run() {
    while (!scheduler_.is_stopped() && !deleted_at_.empty()) {
        has_new_ = false;
        runtime::Duration pause = interval_;
        // on_deleted() only adds entries meanwhile.
        for (auto each = deleted_at_.begin(); each != deleted_at_.end() && !scheduler_.is_stopped();) {
            const runtime::Duration age = shard_.now() - each->second;
            const Result<> swept = co_await sweep(each->first, age < time_for_own_share);
            pause = std::min(pause, std::max(age, first_sweep_interval));
            const bool is_done = swept && age > time_for_late_copies && feed_.is_loaded() &&
                                 feed_.segments_of(each->first, false).empty();
            each = is_done ? deleted_at_.erase(each) : std::next(each);
        }
        if (!has_new_) co_await scheduler_.wait(runtime::after(shard_.now(), pause));
    }
    is_running_ = false;
}

Task<Result<>> Sweeper::sweep(TopicId topic, bool only_led) {
    const std::vector<tiering::SegmentPtr> segments = feed_.segments_of(topic, only_led);
    if (segments.empty()) co_return Result<>();
    Result<> recorded = co_await feed_.record_all(segments, tiering::SegmentState::delete_started);
    if (recorded)
        log::info("deleting {} of the deleted topic {}", counted(segments.size(), "remote segment"),
                  segments.front()->name.topic);
    co_return recorded;
}

Task<void> Sweeper::close() {
    co_await scheduler_.join();
}

}  // namespace moldau::remote
