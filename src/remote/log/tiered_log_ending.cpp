// How a leader ends the tiering. Replicas begin at different offsets, so the log starts at the lowest local start of
// all. A replica that begins later reads the rest from the copies, which stay until the log start has reached it.

#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>

#include "log/tiered_log.h"

namespace moldau::remote {

using runtime::Task;

namespace {

constexpr runtime::Duration leadership_timeout = std::chrono::seconds(5);
/// Followers learn of the setting a moment later than their leader.
constexpr runtime::Duration time_for_followers = std::chrono::seconds(5);

}  // namespace

// A former leader may not know yet that the topic is tiered again.
Task<Result<bool>> TieredLog::end_tiering(LeaderEpoch epoch) {
    const auto may_end = [&] { return is_active() && !is_tiered() && partition_->led_epoch() == epoch; };
    MOLDAU_ASSERT(may_end() && !has_ended());
    const CopiesSnapshot before = snapshot_;
    auto starts =
        co_await runtime::run_on(tools_.shard, tools_.first, [this] { return tools_.survey.ask_followers(key_); });
    if (!may_end()) co_return false;
    if (!starts) {
        await_replicas(starts.error().message +
                       ", so the records that it holds are unknown. Let it catch up, or move the replica");
        co_return false;
    }
    (*starts)[tools_.node.options().id] = log().local_start();
    const auto [lowest, highest] =
        std::ranges::minmax_element(*starts, {}, [](const auto& each) { return each.second; });
    if (lowest->second > log().log_start() || highest->second <= log().log_start()) {
        const runtime::TimePoint since = tools_.shard.now();
        partition_->request_confirmation(since);
        if (co_await partition_->confirm_leadership({since, since + leadership_timeout}) != protocol::ErrorCode::none)
            co_return fail(Errc::would_block, "the followers do not confirm this leader");
        if (!may_end()) co_return false;
        const Offset start = log().log_start();
        partition_->tiering.raise_log_start(lowest->second);
        if (log().log_start() > start)
            log::info("{}-{}: the end of the tiering deletes the offsets {} to {}, which are only remote",
                      log().name().topic, key_.second, start, log().log_start() - 1);
    }
    if (log().log_start() < lowest->second) {
        await_replicas("the leader's records are not committed yet");
        co_return false;
    }
    unknown_since_.reset();
    if (highest->second > log().log_start()) {
        note_ending(fmt::format(
            "broker {} holds the offsets {} to {}, which broker {} reads from remote storage. Wait for retention, or "
            "delete these records by 'moldau topic trim {}:{} --before {}'",
            lowest->first, log().log_start(), highest->second - 1, highest->first, log().name().topic, key_.second,
            highest->second));
        co_return false;
    }
    ending_problem_.clear();
    if (!before.copies) co_return false;
    co_return co_await delete_copies(std::vector(before.copies->segments.begin(), before.copies->segments.end()));
}

bool TieredLog::has_ended() {
    return !is_tiered() && log().local_start() == log().log_start() &&
           (!snapshot_.copies || snapshot_.copies->segments.empty());
}

void TieredLog::await_replicas(const std::string& reason) {
    unknown_since_ = unknown_since_.value_or(tools_.shard.now());
    if (tools_.shard.now() - *unknown_since_ >= time_for_followers) note_ending(reason);
}

void TieredLog::note_ending(const std::string& problem) {
    if (std::exchange(ending_problem_, problem) != problem)
        tools_.warn(fmt::format("{}-{}: the end of the tiering waits: {}", log().name().topic, key_.second, problem));
}

}  // namespace moldau::remote
