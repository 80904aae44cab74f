// How a leader finds out that it still is one (docs/internals/adr/0017-followers-confirm-the-leader.md).

#include <algorithm>
#include <chrono>

#include <moldau/replication/partition.h>

namespace moldau::replication {
namespace {

/// An idle follower may have waited for half of this when the lease ends. One with a full disk fetches once a second.
constexpr runtime::Duration longest_follower_silence = std::chrono::seconds(3);

}  // namespace

void Partition::request_confirmation(runtime::TimePoint since) {
    if (!is_leading() || !tools_.confirms_leaders || since <= confirmation_since_) return;
    confirmation_since_ = since;
    if (!followers().have_confirmed(since)) follower_waiters_.fire(tools_.shard);
}

runtime::Task<bool> Partition::wait_for_followers(runtime::TimePoint since, runtime::TimePoint deadline) {
    while (is_leading() && !is_cut_off() && !followers().have_confirmed(since))
        if (!co_await followers_changed_.wait(deadline)) break;
    co_return is_leading() && followers().have_confirmed(since);
}

runtime::Task<protocol::ErrorCode> Partition::confirm_leadership(Confirmation wanted) {
    using protocol::ErrorCode;
    const LeaderEpoch epoch = core_.leader_epoch();
    const ErrorCode refusal = check_serving(no_leader_epoch);
    if (refusal != ErrorCode::none || followers().is_alone() || !tools_.confirms_leaders) co_return refusal;
    request_confirmation(wanted.since);
    // Below min.insync.replicas the controller may elect a replica that is not in sync, so it must be asked too.
    const auto has_enough = [this] { return is_leading() && followers().has_enough(config_.min_insync_replicas); };
    const bool by_followers =
        co_await wait_for_followers(wanted.since, std::min(wanted.followers_deadline, wanted.deadline));
    bool is_confirmed = by_followers && has_enough();
    if (!is_confirmed && is_leading() && (by_followers || wanted.followers_deadline != runtime::never)) {
        is_confirmed = co_await tools_.confirm_session(wanted.since, wanted.deadline);
        if (!is_confirmed)
            if (co_await wait_for_followers(wanted.since, wanted.deadline)) is_confirmed = has_enough();
    }
    if (const ErrorCode error = check_serving(no_leader_epoch); error != ErrorCode::none) co_return error;
    if (core_.leader_epoch() != epoch) co_return ErrorCode::not_leader_or_follower;
    co_return is_confirmed ? ErrorCode::none : ErrorCode::request_timed_out;
}

runtime::Task<void> Partition::await_successor(runtime::TimePoint deadline) {
    deadline = std::min(deadline, tools_.handover_deadline);
    while (is_leading() && tools_.shard.now() < deadline) co_await followers_changed_.wait(deadline);
}

void Partition::check_contact() {
    if (!tools_.confirms_leaders || is_closed()) return;
    if (!is_leading()) {
        // Consumers that read from this follower return to the leader.
        if (tools_.may_be_replaced()) fetch_waiters_.fire(tools_.shard);
        return;
    }
    const bool is_vouched_for = followers().is_alone() || !tools_.may_be_replaced() ||
                                (followers().has_enough(config_.min_insync_replicas) &&
                                 followers().have_fetched(tools_.shard.now() - longest_follower_silence));
    if (is_cut_off_.exchange(!is_vouched_for) != is_vouched_for) return;
    // A coordinator takes an error for the end of its epoch, but the contact may return within it.
    if (!is_vouched_for && !is_internal_) return answer_waiters(protocol::ErrorCode::not_leader_or_follower);
    fetch_waiters_.fire(tools_.shard);
    followers_changed_.notify_all();
}

}  // namespace moldau::replication
