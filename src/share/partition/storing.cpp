// Loads a share partition from the share coordinator and writes its changes there. One write is in flight at a time;
// all changes that arrive meanwhile form the next one.

#include <algorithm>
#include <utility>

#include <moldau/base/log.h>
#include <moldau/runtime/backoff.h>
#include <moldau/share/share_partition.h>

#include "timeouts.h"

namespace moldau::share {
namespace {

using protocol::ErrorCode;
using runtime::Task;

constexpr Timestamp latest_offset_query{-1};
constexpr Timestamp earliest_offset_query{-2};

bool is_fencing(ErrorCode error) {
    return error == ErrorCode::fenced_leader_epoch || error == ErrorCode::fenced_state_epoch;
}

}  // namespace

Task<void> SharePartition::load([[maybe_unused]] std::shared_ptr<SharePartition> self,
                                [[maybe_unused]] runtime::Gate::Hold hold) {
    const StateRequest request{.kind = StateRequest::Kind::read, .key = key_, .leader_epoch = leader_epoch_};
    StateResult stored = co_await tools_.store.call(request);
    for (runtime::Backoff backoff(first_retry_pause, longest_retry_pause); is_transient(stored.error);) {
        if (!co_await back_off(backoff.next())) co_return;
        stored = co_await tools_.store.call(request);
    }
    if (phase_ == Phase::dropped) co_return;
    if (stored.error != ErrorCode::none) {
        // INVALID_REQUEST: the group has not initialized the partition, so the client was never assigned to it.
        const bool is_expected = is_fencing(stored.error) || stored.error == ErrorCode::invalid_request;
        log::write(is_expected ? log::Level::debug : log::Level::warn,
                   fmt::format("{} cannot be loaded: {}", name(), stored.error));
        phase_ = Phase::failed;
        failure_ = is_fencing(stored.error) ? ErrorCode::not_leader_or_follower : ErrorCode::unknown_server_error;
        drop_at_ = runtime::after(tools_.shard.now(), failure_lifetime);
        wake(INT64_MAX);
        co_return arm_timer();
    }
    state_epoch_ = stored.state_epoch;
    if (stored.start < Offset(0)) {
        const std::optional<Offset> start = co_await resolve_start();
        if (!start) co_return;
        // Store it before serving. Otherwise the next leader would resolve `latest` again and skip records.
        if (!co_await write({.start = *start, .finished = 0, .ranges = {}}, *start)) co_return;
        stored.start = *start;
    }
    deliveries_.emplace(stored.start, stored.ranges, settings_.rules, tools_.counters);
    phase_ = Phase::active;
    wake(INT64_MAX);
    after_change();
}

Task<std::optional<Offset>> SharePartition::resolve_start() {
    for (runtime::Backoff backoff(first_retry_pause, longest_retry_pause);;) {
        Timestamp query = latest_offset_query;
        if (settings_.reset.kind == OffsetReset::Kind::earliest) query = earliest_offset_query;
        if (settings_.reset.kind == OffsetReset::Kind::by_duration)
            query = std::max(tools_.shard.clock().wall_time() - settings_.reset.age_ms, Timestamp(0));
        replication::OffsetOutcome found =
            co_await partition_->tiering.search_offset(query, leader_epoch_, isolation());
        if (found.error == ErrorCode::none && found.offset == no_offset)  // all records are older
            found = partition_->find_offset(latest_offset_query, leader_epoch_, isolation());
        if (found.error == ErrorCode::none) co_return found.offset;
        if (!co_await back_off(backoff.next())) co_return std::nullopt;
    }
}

Task<void> SharePartition::write_changes([[maybe_unused]] std::shared_ptr<SharePartition> self,
                                         [[maybe_unused]] runtime::Gate::Hold hold) {
    while (phase_ == Phase::active && deliveries_->has_changes()) {
        ++begun_writes_;
        write_begun_at_ = tools_.shard.now();
        Changes changes = deliveries_->take_changes();
        const Offset records_end = changes.ranges.empty() ? changes.start : changes.ranges.back().end;
        if (!co_await write(std::move(changes), records_end)) co_return;
        committed_writes_ = begun_writes_;
        while (!confirmations_.empty() && confirmations_.front().write <= committed_writes_) {
            AckDone done = std::move(confirmations_.front().done);
            confirmations_.pop_front();
            done({});
        }
        changed_.notify_all();
    }
    is_writing_ = false;
    if (phase_ == Phase::active) after_change();  // acquisition may have been paused
}

Task<bool> SharePartition::write(Changes changes, Offset records_end) {
    // A power cut can take records that were sent with acks=1. Their offsets are used again then, and the state must
    // not call the new records finished.
    if (!co_await wait_until_durable(std::min(records_end, partition_->high_watermark()))) co_return false;
    const StateRequest request{.kind = StateRequest::Kind::write,
                               .key = key_,
                               .state_epoch = state_epoch_,
                               .leader_epoch = leader_epoch_,
                               .start = changes.start,
                               .finished = changes.finished,
                               .ranges = std::move(changes.ranges)};
    const runtime::TimePoint begin = tools_.shard.now();
    bool has_warned = false;
    for (runtime::Backoff backoff(first_retry_pause, longest_retry_pause);;) {
        const ErrorCode error = (co_await tools_.store.call(request)).error;
        if (phase_ == Phase::dropped) co_return false;
        if (error == ErrorCode::none) co_return true;
        if (!is_transient(error)) {
            if (!is_fencing(error)) log::warn("{} cannot store its state, and is loaded again: {}", name(), error);
            drop(ErrorCode::not_leader_or_follower);
            co_return false;
        }
        if (tools_.shard.now() - begin >= write_timeout && !std::exchange(has_warned, true))
            log::warn("{} delivers no records until the share coordinator stores its state: {}", name(), error);
        if (!co_await back_off(backoff.next())) co_return false;
    }
}

Task<bool> SharePartition::wait_until_durable(Offset end) {
    const auto outcome = std::make_shared<std::optional<ErrorCode>>();
    partition_->when_acknowledged(end, [outcome, weak = weak_from_this()](ErrorCode error) {
        *outcome = error;
        if (const auto self = weak.lock()) self->changed_.notify_all();
    });
    if (!*outcome) partition_->flush_unawaited();
    while (!*outcome && phase_ != Phase::dropped) co_await changed_.wait();
    if (*outcome != ErrorCode::none) drop(ErrorCode::not_leader_or_follower);
    co_return phase_ != Phase::dropped;
}

}  // namespace moldau::share
