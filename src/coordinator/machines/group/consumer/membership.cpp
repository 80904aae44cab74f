#include "membership.h"

#include "consumer_records.h"
#include "migration.h"
#include "roster.h"
#include "settings.h"

namespace moldau::coordinator::consumer {

using Kind = GroupRecordKey::Kind;

void set_rebalance_timer(Turn& turn, std::string_view group_id, std::string_view member_id,
                         const MemberProgress& progress, const Subscription& subscription) {
    // Classic members have to join again, and are given the same time for that.
    if (progress.state == MemberState::unrevoked_partitions && !subscription.classic) {
        turn.set_timer(rebalance_key(group_id, member_id), subscription.rebalance_timeout_ms);
    } else {
        turn.timers.cancel(rebalance_key(group_id, member_id));
    }
}

void write_member_tombstones(Turn& turn, std::string_view group_id, std::string_view member_id) {
    for (const Kind kind : {Kind::consumer_progress, Kind::consumer_target, Kind::consumer_subscription})
        turn.out.records.push_back(tombstone(kind, group_id, member_id));
}

void cancel_timers(Turn& turn, std::string_view group_id, std::string_view member_id) {
    for (const TimerKey& key : {session_key(group_id, member_id), rebalance_key(group_id, member_id),
                                join_key(group_id, member_id), sync_key(group_id, member_id)})
        turn.timers.cancel(key);
}

void remove_members(Turn& turn, Group& group, std::span<const std::string> member_ids) {
    const ConsumerGroup& consumer = *group.as<ConsumerGroup>();
    if (can_downgrade(turn, consumer, member_ids)) return downgrade(turn, group, member_ids);
    Roster roster(consumer);
    for (const std::string& id : member_ids) {
        write_member_tombstones(turn, group.id, id);
        cancel_timers(turn, group.id, id);
        roster.remove(id);
    }
    for (const auto& [regex, resolved] : consumer.regexes())
        if (!roster.is_subscribed_to_regex(regex))
            turn.out.records.push_back(tombstone(Kind::consumer_regex, group.id, regex));
    const std::int32_t epoch = consumer.epoch() + 1;
    turn.out.records.push_back(
        write_epoch(group.id, epoch, roster.metadata_hash(*turn.context.image, Regexes(consumer))));
    // Nothing is left to assign. The time 0 lets the next member have its partitions at once.
    if (roster.size() == 0) turn.out.records.push_back(write_target_epoch(group.id, epoch, Timestamp(0)));
}

std::string new_member_id(const Turn& turn) {
    const std::uint64_t high = turn.context.random();
    return Uuid::from_halves(high, turn.context.random()).to_string();
}

void on_loaded(Turn& turn, const Group& group) {
    for (const auto& [id, member] : group.as<ConsumerGroup>()->members()) on_write_failed(turn, group, id);
}

void on_write_failed(Turn& turn, const Group& group, std::string_view member_id) {
    const ConsumerMember* member = group.as<ConsumerGroup>()->find(member_id);
    if (member == nullptr) return;
    const auto& classic = member->subscription.classic;
    turn.set_timer(session_key(group.id, member_id),
                   classic ? classic->session_timeout_ms : settings_of(turn, group.id).session_timeout_ms);
    set_rebalance_timer(turn, group.id, member_id, member->progress, member->subscription);
}

}  // namespace moldau::coordinator::consumer

namespace moldau::coordinator {

void ConsumerGroup::on_timer(Turn& turn, Group& group, const TimerKey& key) {
    const ConsumerMember* member = find(key.member);
    if (member == nullptr) return;
    std::string_view reason;
    switch (key.kind) {
        case TimerKey::Kind::session:
            reason = "no heartbeat for its session timeout";
            break;
        case TimerKey::Kind::rebalance:
            if (member->progress.state != MemberState::unrevoked_partitions) return;
            reason = "it did not give up partitions within its rebalance timeout";
            break;
        case TimerKey::Kind::join:
            reason = "it did not join again within its rebalance timeout";
            break;
        default:
            reason = "it did not ask for its assignment within its rebalance timeout";
            break;
    }
    turn.out.note("group {}: {} is removed: {}", group.id, described(key.member, member->subscription), reason);
    departures.add(member->subscription, reason, turn.context.wall_time);
    consumer::remove_members(turn, group, std::span(&key.member, 1));
}

void ConsumerGroup::remove(Turn& turn, const Group& group) const {
    using Kind = GroupRecordKey::Kind;
    auto& records = turn.out.records;
    for (const auto& [id, member] : members_) {
        consumer::write_member_tombstones(turn, group.id, id);
        consumer::cancel_timers(turn, group.id, id);
    }
    for (const auto& [regex, resolved] : regexes_) records.push_back(tombstone(Kind::consumer_regex, group.id, regex));
    records.push_back(tombstone(Kind::consumer_target_epoch, group.id));
    records.push_back(tombstone(Kind::consumer_partition_metadata, group.id));
    records.push_back(tombstone(Kind::consumer_epoch, group.id));
}

}  // namespace moldau::coordinator
