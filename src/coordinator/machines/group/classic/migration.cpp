// A group that becomes one of the classic protocol, or ceases to be.

#include <moldau/base/assert.h>

#include "../records.h"
#include "round.h"

namespace moldau::coordinator::classic {

void break_off(Turn& turn, Group& group) {
    for (const auto& [id, entry] : group.classic.members()) {
        Member& member = *group.classic.find(id);
        answer_join(turn, group.classic, member, join_refusal(protocol::ErrorCode::rebalance_in_progress, id));
        answer_sync(turn, member, sync_refusal(protocol::ErrorCode::rebalance_in_progress));
    }
}

void take_over(Turn& turn, Group& group, std::int32_t generation, std::vector<Convert> members) {
    MOLDAU_ASSERT(!members.empty());
    const Timestamp now = turn.context.wall_time;
    StoredMetadata stored{.protocol_type = "consumer", .generation = generation, .state_since = now};
    group.classic = ClassicGroup(stored);
    for (const Convert& each : members) group.classic.add(each.member, stored.protocol_type);
    stored.protocol = group.classic.elect_protocol();
    stored.leader = group.classic.leader();
    for (const auto& [member, assignment] : members) {
        stored.members.emplace(member.id, stored_form(member, stored.protocol.value_or(""), assignment));
        renew_session(turn, group, member);
    }
    turn.out.records.push_back(write_group_metadata(group.id, stored));
    group.classic.move_to(GroupState::stable, now);
    begin_round(turn, group, "it has no members of the consumer protocol any more");
}

void forget_round(Turn& turn, const Group& group) {
    turn.timers.cancel(join_key(group));
    turn.timers.cancel(sync_key(group));
}

}  // namespace moldau::coordinator::classic
