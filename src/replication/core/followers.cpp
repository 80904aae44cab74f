#include <algorithm>
#include <limits>

#include <moldau/replication/followers.h>

namespace moldau::replication {

using protocol::ErrorCode;
using runtime::Duration;
using runtime::TimePoint;

void Followers::lead(const Assignment& assignment, Offset epoch_start, TimePoint now) {
    self_ = assignment.leader;
    leader_epoch_ = assignment.leader_epoch;
    epoch_start_ = epoch_start;
    elected_at_ = now;
    others_.clear();
    set_replicas(assignment);
    for (Follower& follower : others_)
        if (is_in_sync(follower.id)) follower.caught_up_at = now;
}

void Followers::update(const Assignment& assignment) {
    if (assignment.partition_epoch > partition_epoch_) set_replicas(assignment);
}

void Followers::restart(Offset log_end) {
    epoch_start_ = log_end;
    for (Follower& follower : others_) {
        follower.position = follower.end_at_fetch = no_offset;
        if (follower.pulse) follower.pulse->is_overtaken = true;
    }
}

void Followers::set_replicas(const Assignment& assignment) {
    // A follower that was removed may have lost its disk. It must report its position again before it rejoins, which
    // an idle fetch session does only after a reset.
    for (Follower& follower : others_) {
        if (!is_in_sync(follower.id) || std::ranges::count(assignment.isr, follower.id) > 0) continue;
        follower.position = no_offset;
        if (follower.pulse) follower.pulse->is_overtaken = true;
    }
    partition_epoch_ = assignment.partition_epoch;
    isr_ = assignment.isr;
    awaited_replicas_ = assignment.awaited_replicas;
    asked_.reset();
    std::vector<Follower> others;
    for (const NodeId id : assignment.replicas) {
        if (id == self_) continue;
        const auto known = std::ranges::find(others_, id, &Follower::id);
        others.push_back(known == others_.end() ? Follower{.id = id} : *known);
    }
    others_ = std::move(others);
    forget_fetches_outside_isr();
}

// Such a follower has yet to fetch and catch up. Until then nothing waits for it.
void Followers::forget_fetches_outside_isr() {
    for (Follower& follower : others_)
        if (!is_in_sync(follower.id))
            follower.caught_up_at = follower.fetched_at = follower.end_seen_at = TimePoint::min();
}

void Followers::on_append(Offset log_end) {
    for (Follower& follower : others_)
        if (follower.position >= log_end && follower.pulse && is_in_sync(follower.id))
            follower.caught_up_at =
                std::max(follower.caught_up_at, follower.pulse->last.load(std::memory_order_relaxed));
}

// A follower under constant load never has the whole log. It keeps up if it has what was there when it asked before.
void Followers::on_fetch(const ReplicaFetch& fetch, Offset offset, Offset log_end, TimePoint now) {
    const auto found = std::ranges::find(others_, fetch.replica, &Follower::id);
    if (found == others_.end()) return;
    Follower& follower = *found;
    const Offset position = fetch.durable_end == no_offset ? offset : std::min(offset, fetch.durable_end);
    if (position >= log_end) {
        follower.caught_up_at = std::max(follower.caught_up_at, now);
    } else if (follower.end_at_fetch != no_offset && position >= follower.end_at_fetch) {
        follower.caught_up_at = std::max(follower.caught_up_at, follower.end_seen_at);
    }
    // That end stays its goal while it syncs these records. Otherwise fetching ahead would never reach one.
    if (position >= follower.end_at_fetch || offset < follower.end_at_fetch) {
        follower.end_at_fetch = log_end;
        follower.end_seen_at = now;
    }
    follower.position = position;
    follower.fetch_offset = offset;
    follower.connection = fetch.connection;
    follower.fetch_number = fetch.number;
    follower.log_start = fetch.log_start;
    follower.broker_epoch = fetch.broker_epoch;
    follower.fetched_at = now;
    follower.confirmed_at = std::max(follower.confirmed_at, fetch.built_after);
    if (follower.pulse && follower.pulse != fetch.pulse) follower.pulse->is_overtaken = true;
    follower.pulse = fetch.pulse;
}

void Followers::on_synced(const SyncReport& report) {
    const auto found = std::ranges::find(others_, report.replica, &Follower::id);
    if (found == others_.end() || found->position == no_offset || report.leader_epoch != leader_epoch_) return;
    if (report.connection != found->connection || report.after_fetch < found->fetch_number) return;
    found->position = std::clamp(report.durable_end, found->position, found->fetch_offset);
}

Offset Followers::replicated_end(const ActiveBrokers& brokers, Offset log_end, TimePoint now, Duration max_lag) const {
    Offset end{std::numeric_limits<std::int64_t>::max()};
    for (const Follower& follower : others_) {
        if (follower.position >= end) continue;
        const bool counts =
            may_be_in_sync(follower.id) || (follower.position != no_offset && is_eligible(follower, brokers) &&
                                            is_caught_up(follower, log_end, now, max_lag));
        if (counts) end = follower.position;
    }
    return end;
}

bool Followers::has_enough(std::int32_t min_insync) const {
    const std::size_t replicas = others_.size() + 1 - awaited_replicas_;
    const std::size_t wanted = std::min(static_cast<std::size_t>(std::max(min_insync, 1)), replicas);
    return is_alone() || isr_.size() >= wanted;
}

Offset Followers::highest_log_start() const {
    Offset highest = no_offset;
    for (const Follower& follower : others_) highest = std::max(highest, follower.log_start);
    return highest;
}

Offset Followers::lowest_log_start(const ActiveBrokers& brokers) const {
    Offset lowest{std::numeric_limits<std::int64_t>::max()};
    for (const Follower& follower : others_)
        if (brokers.contains(follower.id)) lowest = std::min(lowest, follower.log_start);
    return lowest;
}

bool Followers::have_confirmed(TimePoint since) const {
    return std::ranges::none_of(others_, [&](const Follower& each) { return awaits_confirmation(each.id, since); });
}

bool Followers::awaits_confirmation(NodeId id, TimePoint since) const {
    const auto found = std::ranges::find(others_, id, &Follower::id);
    return found != others_.end() && found->confirmed_at < since && may_be_in_sync(id);
}

bool Followers::have_fetched(TimePoint since) const {
    return elected_at_ > since || std::ranges::all_of(others_, [&](const Follower& each) {
               return !is_in_sync(each.id) || each.fetched_at > since ||
                      (each.pulse && each.pulse->last.load(std::memory_order_relaxed) > since);
           });
}

bool Followers::is_in_sync(NodeId id) const {
    return std::ranges::find(isr_, id) != isr_.end();
}

NodeId Followers::most_advanced(std::span<const NodeId> candidates, Offset offset) const {
    const Follower* best = nullptr;
    for (const Follower& follower : others_) {
        const bool fits = follower.position >= offset && follower.log_start != no_offset &&
                          follower.log_start <= offset && is_in_sync(follower.id) &&
                          std::ranges::find(candidates, follower.id) != candidates.end();
        if (fits && (best == nullptr || follower.position > best->position)) best = &follower;
    }
    return best == nullptr ? no_node : best->id;
}

bool Followers::may_be_in_sync(NodeId id) const {
    return is_in_sync(id) ||
           (asked_ && std::ranges::find(asked_->isr, id, &std::pair<NodeId, BrokerEpoch>::first) != asked_->isr.end());
}

bool Followers::is_eligible(const Follower& follower, const ActiveBrokers& brokers) {
    const auto broker = brokers.find(follower.id);
    return broker != brokers.end() &&
           (follower.broker_epoch == no_broker_epoch || follower.broker_epoch == broker->second);
}

bool Followers::is_caught_up(const Follower& follower, Offset log_end, TimePoint now, Duration max_lag) {
    if (follower.position == log_end) return true;
    return follower.caught_up_at != TimePoint::min() && now - follower.caught_up_at <= max_lag;
}

std::optional<IsrChange> Followers::take_change(const ActiveBrokers& brokers, Offset high_watermark, Offset log_end,
                                                TimePoint now, Duration max_lag) {
    if (asked_ || is_alone()) return std::nullopt;
    IsrChange change{.leader_epoch = leader_epoch_, .partition_epoch = partition_epoch_, .isr = {}};
    const auto self = brokers.find(self_);
    change.isr.emplace_back(self_, self == brokers.end() ? no_broker_epoch : self->second);
    bool differs = false;
    for (Follower& follower : others_) {
        const bool was_in_sync = is_in_sync(follower.id);
        // Its log holds all that is committed, and nothing that this leader does not have.
        const bool joins =
            follower.position >= std::max(high_watermark, epoch_start_) && is_eligible(follower, brokers);
        const bool is_gone = self != brokers.end() && !brokers.contains(follower.id);
        // Below min.insync.replicas the high watermark stands still, so an old position proves nothing. Fetch sessions
        // do not repeat a position at the log's end.
        const bool is_fetching = follower.position == log_end ||
                                 (follower.fetched_at != TimePoint::min() && now - follower.fetched_at <= max_lag);
        const bool stays =
            was_in_sync ? !is_gone && is_caught_up(follower, log_end, now, max_lag) : joins && is_fetching;
        // A new member gets max_lag to reach the log's end. Otherwise it would leave again at once.
        if (stays && !was_in_sync) follower.caught_up_at = std::max(follower.caught_up_at, follower.fetched_at);
        if (stays) change.isr.emplace_back(follower.id, follower.broker_epoch);
        differs |= stays != was_in_sync;
    }
    if (!differs) return std::nullopt;
    change.previous_isr = isr_;
    asked_ = change;
    return change;
}

void Followers::on_answer(const IsrAnswer& answer) {
    // The metadata may have been faster, and another change been asked for.
    if (!asked_ || asked_->partition_epoch != answer.asked_partition_epoch) return;
    switch (answer.error) {
        case ErrorCode::none:
            // A replica that has left may be an eligible leader now, and the response does not say so.
            if (answer.isr.size() < isr_.size()) awaited_replicas_ = 0;
            isr_ = answer.isr;
            forget_fetches_outside_isr();
            partition_epoch_ = answer.partition_epoch;
            asked_.reset();
            return;
        case ErrorCode::ineligible_replica:
        case ErrorCode::operation_not_attempted:
            asked_.reset();  // surely not applied
            return;
        default:
            return;  // it may be in force: the metadata will tell
    }
}

}  // namespace moldau::replication
