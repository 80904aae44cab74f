// ShareGroup as a ManagedGroup.

#include <moldau/base/assert.h>

#include "../records.h"
#include "share_protocol.h"
#include "share_records.h"

namespace moldau::coordinator {

void ShareGroup::on_loaded(Turn& turn, Group& group) {
    for (const auto& [id, member] : members_) share_group::restart_session(turn, group.id, id);
    // Requests of the former coordinator may still be on their way.
    if (!state_partitions_.deleting.empty()) share_group::block_operations(turn, group.id);
}

void ShareGroup::on_timer(Turn& turn, Group& group, const TimerKey& key) {
    if (key.kind != TimerKey::Kind::session || !members_.contains(key.member)) return;
    turn.out.note("share group {}: member {} is removed: no heartbeat for its session timeout", group.id, key.member);
    share_group::remove_member(turn, group.id, *this, key.member);
}

void ShareGroup::on_write_failed(Turn& turn, const Group& group, const GroupRecordKey& key) {
    if (members_.contains(key.member.view())) share_group::restart_session(turn, group.id, key.member);
}

void ShareGroup::remove(Turn& turn, const Group& group) const {
    for (const auto& [id, member] : members_) {
        share_group::add_member_tombstones(group.id, id, turn.out.records);
        turn.timers.cancel(share_group::session_key(group.id, id));
    }
    share_group::add_group_tombstones(group.id, turn.out.records);
}

void ShareGroup::forget_topics(Turn& turn, const Group& group, const std::vector<ForgetTopics::Topic>& topics) const {
    StatePartitions next = state_partitions_;
    for (const ForgetTopics::Topic& topic : topics)
        for (ShareTopics* each : {&next.initializing, &next.initialized, &next.deleting}) each->erase(topic.id);
    if (next != state_partitions_) turn.out.records.push_back(share_group::state_partitions_record(group.id, next));
}

void ShareGroup::check_invariants(const Group& group, const Timers& timers) const {
    MOLDAU_ASSERT(target_epoch_ <= epoch_);
    for (const auto& [id, member] : members_) {
        MOLDAU_ASSERT(member.progress.epoch <= target_epoch_);
        MOLDAU_ASSERT(timers.is_set(share_group::session_key(group.id, id)));
    }
    for (const auto& [id, target] : targets_) MOLDAU_ASSERT(members_.contains(id));
    for (const auto& [id, topic] : state_partitions_.deleting)
        MOLDAU_ASSERT(!state_partitions_.initialized.contains(id));
}

}  // namespace moldau::coordinator
