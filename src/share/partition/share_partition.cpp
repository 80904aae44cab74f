// A share partition's lifetime, acknowledgements, waiting fetches and timer.

#include <algorithm>
#include <utility>

#include <moldau/base/assert.h>
#include <moldau/runtime/milliseconds.h>
#include <moldau/share/share_partition.h>

#include "timeouts.h"

namespace moldau::share {

using protocol::ErrorCode;

SharePartition::SharePartition(ShareTools& tools, ShareKey key, std::shared_ptr<replication::Partition> partition,
                               LeaderEpoch leader_epoch, ShareSettings settings)
    : tools_(tools),
      key_(std::move(key)),
      partition_(std::move(partition)),
      leader_epoch_(leader_epoch),
      settings_(std::move(settings)),
      drop_at_(runtime::after(tools.shard.now(), idle_lifetime)),
      changed_(tools.shard) {}

void SharePartition::start() {
    log_waiter_ = std::make_shared<replication::FetchWaiter>(tools_.shard, [weak = weak_from_this()] {
        // The partition is in the middle of a change, and must not be read yet.
        if (const auto self = weak.lock()) self->tools_.shard.post([self] { self->on_log_change(); });
    });
    arm_timer();
    if (auto hold = tools_.tasks.enter()) runtime::spawn(tools_.shard, load(shared_from_this(), std::move(hold)));
}

void SharePartition::drop(ErrorCode reason) {
    if (phase_ == Phase::dropped) return;
    const auto self = shared_from_this();
    phase_ = Phase::dropped;
    tools_.shard.timers().cancel(timer_);
    log_waiter_->cancel();
    tools_.forget(key_);
    wake(INT64_MAX);
    for (Confirmation& each : std::exchange(confirmations_, {})) each.done({.error = reason});
    changed_.notify_all();
}

bool SharePartition::is_at_rest() const {
    return phase_ == Phase::failed || (phase_ == Phase::active && !is_writing_ && deliveries_->is_at_rest());
}

void SharePartition::set_settings(ShareSettings settings) {
    settings_ = std::move(settings);
    if (phase_ != Phase::active) return;
    deliveries_->set_rules(settings_.rules);
    unreadable_from_ = no_offset;
    after_change();
}

void SharePartition::check_invariants() const {
    MOLDAU_ASSERT(phase_ != Phase::dropped);
    MOLDAU_ASSERT(phase_ != Phase::active || deliveries_.has_value());
    if (deliveries_) deliveries_->check_invariants();
    // At most one write is in flight.
    MOLDAU_ASSERT(committed_writes_ <= begun_writes_ && begun_writes_ <= committed_writes_ + (is_writing_ ? 1 : 0));
    for (const Confirmation& each : confirmations_)
        MOLDAU_ASSERT(committed_writes_ < each.write && each.write <= begun_writes_ + 1);
}

// Acknowledgements

void SharePartition::acknowledge(const MemberId& member, std::span<const AckBatch> batches, AckDone done) {
    if (phase_ != Phase::active)
        return done({ErrorCode::invalid_record_state, "The member does not hold the record. The leader has changed."});
    const AckResult result = deliveries_->acknowledge(member, batches, now_ms());
    if (result.error != ErrorCode::none) return done(result);
    confirm_when_stored(std::move(done));
    after_change();
}

void SharePartition::release(const MemberId& member, AckDone done) {
    if (phase_ != Phase::active) return done({});
    deliveries_->release(member);
    confirm_when_stored(std::move(done));
    after_change();
}

// An acknowledgement that changed nothing waits too, because it may repeat one whose write is in flight.
void SharePartition::confirm_when_stored(AckDone done) {
    const std::uint64_t write = begun_writes_ + (deliveries_->has_changes() ? 1 : 0);
    if (write <= committed_writes_) return done({});
    confirmations_.push_back({write, runtime::after(tools_.shard.now(), write_timeout), std::move(done)});
}

void SharePartition::after_change() {
    if (!is_writing_ && deliveries_->has_changes()) {
        if (auto hold = tools_.tasks.enter()) {
            is_writing_ = true;
            write_begun_at_ = tools_.shard.now();
            runtime::spawn(tools_.shard, write_changes(shared_from_this(), std::move(hold)));
        }
    }
    if (phase_ == Phase::active && !is_sending_letters_ && !deliveries_->dead_ranges(1).empty()) {
        if (auto hold = tools_.tasks.enter()) {
            is_sending_letters_ = true;
            runtime::spawn(tools_.shard, write_dead_letters(shared_from_this(), std::move(hold)));
        }
    }
    wake(available_records());
    arm_timer();
}

// Waiting fetches

void SharePartition::queue(const std::shared_ptr<RecordWaiter>& waiter, std::int64_t max_records) {
    if (!waiter) return;
    waiter->max_records_ = max_records;
    if (std::exchange(waiter->is_queued_, true)) return;
    if (waiters_.size() >= purge_waiters_at_) {
        std::erase_if(waiters_, [](const auto& each) { return each->is_cancelled(); });
        purge_waiters_at_ = 2 * waiters_.size() + 8;
    }
    waiters_.push_back(waiter);
    if (phase_ == Phase::dropped) wake(INT64_MAX);
}

void SharePartition::wake(std::int64_t records) {
    if (records <= 0) return;
    while (records > 0 && !waiters_.empty()) {
        const std::shared_ptr<RecordWaiter> waiter = std::move(waiters_.front());
        waiters_.pop_front();
        waiter->is_queued_ = false;
        if (waiter->is_cancelled()) continue;
        records -= waiter->max_records_;
        waiter->home_.post([waiter] {
            if (!waiter->is_cancelled()) waiter->on_records_();
        });
    }
    wake_again_at_ = waiters_.empty() ? runtime::never : runtime::after(tools_.shard.now(), wake_interval);
}

// Time

std::int64_t SharePartition::now_ms() const {
    return runtime::to_ms(tools_.shard.now());
}

// A timer that is too early stays, so that it is not set again for each request.
void SharePartition::arm_timer() {
    if (phase_ == Phase::dropped) return;
    runtime::TimePoint next = std::min(drop_at_, wake_again_at_);
    if (!confirmations_.empty()) next = std::min(next, confirmations_.front().deadline);
    if (deliveries_)
        next = std::min(next, runtime::TimePoint(runtime::duration_of_ms(deliveries_->next_deadline_ms())));
    if (timer_.deadline <= next) return;
    tools_.shard.timers().cancel(timer_);
    timer_ = tools_.shard.timers().add(next, [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->tick();
    });
}

void SharePartition::tick() {
    timer_ = {};
    const runtime::TimePoint now = tools_.shard.now();
    if (now >= drop_at_) {
        if (phase_ == Phase::loading || is_at_rest()) return drop(ErrorCode::not_leader_or_follower);
        drop_at_ = runtime::after(now, idle_lifetime);
    }
    while (!confirmations_.empty() && confirmations_.front().deadline <= now) {
        AckDone done = std::move(confirmations_.front().done);
        confirmations_.pop_front();
        done({ErrorCode::request_timed_out, "The share coordinator has not stored the acknowledgements yet."});
    }
    if (wake_again_at_ <= now) wake_again_at_ = runtime::never;
    if (phase_ != Phase::active) return arm_timer();
    deliveries_->expire_locks(now_ms());
    after_change();
}

runtime::Task<bool> SharePartition::back_off(runtime::Duration pause) {
    if (phase_ != Phase::dropped) co_await changed_.wait(runtime::after(tools_.shard.now(), pause));
    co_return phase_ != Phase::dropped;
}

std::string SharePartition::name() const {
    return fmt::format("share group {} in {}-{}", key_.group, partition_->log().name().topic, key_.partition);
}

replication::Isolation SharePartition::isolation() const {
    return settings_.reads_committed ? replication::Isolation::read_committed
                                     : replication::Isolation::read_uncommitted;
}

}  // namespace moldau::share
