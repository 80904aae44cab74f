#include "membership.h"

#include "settings.h"
#include "streams_records.h"

namespace moldau::coordinator::streams {
namespace {

void restart_timers(Turn& turn, std::string_view group_id, std::string_view member_id, const StreamsMember& member) {
    turn.set_timer(timer_key(TimerKey::Kind::session, group_id, member_id),
                   settings_of(turn, group_id).session_timeout_ms);
    set_rebalance_timer(turn, group_id, member_id, member.progress, member.metadata);
}

}  // namespace

void set_rebalance_timer(Turn& turn, std::string_view group_id, std::string_view member_id, const Progress& progress,
                         const MemberMetadata& metadata) {
    const TimerKey key = timer_key(TimerKey::Kind::rebalance, group_id, member_id);
    if (progress.revoking.empty()) {
        turn.timers.cancel(key);
    } else {
        turn.set_timer(key, metadata.rebalance_timeout_ms);
    }
}

void erase_member(Turn& turn, std::string_view group_id, std::string_view member_id) {
    using enum GroupRecordKey::Kind;
    for (const auto kind : {streams_progress, streams_target, streams_metadata})
        turn.out.records.push_back(tombstone(kind, group_id, member_id));
    for (const auto kind : {TimerKey::Kind::session, TimerKey::Kind::rebalance})
        turn.timers.cancel(timer_key(kind, group_id, member_id));
}

void evict_member(Turn& turn, std::string_view group_id, const StreamsGroup& group, std::string_view member_id) {
    erase_member(turn, group_id, member_id);
    GroupEpoch next = group.epoch();
    ++next.epoch;
    turn.out.records.push_back(write_epoch(group_id, next));
    // Nothing is left to assign. The time 0 exempts the next member from the assignment interval.
    if (group.member_count() == 1) turn.out.records.push_back(write_target_epoch(group_id, next.epoch, Timestamp(0)));
}

void StreamsGroup::on_loaded(Turn& turn, Group& group) {
    for (const auto& [id, member] : members_) restart_timers(turn, group.id, id, member);
}

void StreamsGroup::on_timer(Turn& turn, Group& group, const TimerKey& key) {
    // The end of the initial delay needs no action: the next heartbeat computes the target.
    const StreamsMember* member = find(key.member);
    if (member == nullptr || (key.kind != TimerKey::Kind::session && key.kind != TimerKey::Kind::rebalance)) return;
    const std::string_view reason = key.kind == TimerKey::Kind::session
                                        ? "no heartbeat for its session timeout"
                                        : "it did not give up tasks within its rebalance timeout";
    turn.out.note("group {}: {} is removed: {}", group.id, described(key.member, member->metadata), reason);
    departures.add(member->metadata, reason, turn.context.wall_time);
    evict_member(turn, group.id, *this, key.member);
}

void StreamsGroup::on_write_failed(Turn& turn, const Group& group, const GroupRecordKey& key) {
    if (const StreamsMember* member = find(key.member)) return restart_timers(turn, group.id, key.member, *member);
    soft_.task_offsets.erase(key.member.str());
    if (members_.empty()) soft_.shutdown_requester.reset();
}

void StreamsGroup::remove(Turn& turn, const Group& group) const {
    using enum GroupRecordKey::Kind;
    for (const auto& [id, member] : members_) erase_member(turn, group.id, id);
    for (const auto kind : {streams_target_epoch, streams_epoch, streams_topology})
        turn.out.records.push_back(tombstone(kind, group.id));
    turn.timers.cancel(timer_key(TimerKey::Kind::initial_delay, group.id));
}

}  // namespace moldau::coordinator::streams
