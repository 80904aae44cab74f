// ClassicGroup as a GroupKind.

#include "../group_invariants.h"
#include "../records.h"
#include "classic_protocol.h"

namespace moldau::coordinator {

std::string_view ClassicGroup::listed_protocol_type() const {
    return protocol_type_ ? std::string_view(*protocol_type_) : std::string_view();
}

protocol::ErrorCode ClassicGroup::check_commit(const Group& group, const protocol::OffsetCommitRequest& request,
                                               std::int16_t /*version*/, const metadata::Image& /*image*/) const {
    return classic::check_commit(group, request);
}

protocol::ErrorCode ClassicGroup::check_commit(const Group& group, const protocol::TxnOffsetCommitRequest& request,
                                               std::int16_t /*version*/, const metadata::Image& /*image*/) const {
    return classic::check_commit(group, request);
}

protocol::ErrorCode ClassicGroup::check_offset_delete() const {
    return is_empty() || is_of_consumers() ? protocol::ErrorCode::none : protocol::ErrorCode::non_empty_group;
}

std::optional<Timestamp> ClassicGroup::retained_from(const CommittedOffset& offset) const {
    if (!protocol_type_) return offset.committed_at;
    if (is_empty()) return state_since_ == no_timestamp ? offset.committed_at : state_since_;
    if (is(GroupState::stable) && is_of_consumers() && subscribed_topics_) return offset.committed_at;
    return std::nullopt;
}

void ClassicGroup::on_loaded(Turn& turn, Group& group) {
    classic::on_loaded(turn, group);
}

void ClassicGroup::on_timer(Turn& turn, Group& group, const TimerKey& key) {
    switch (key.kind) {
        case TimerKey::Kind::session:
            return classic::on_session_end(turn, group, key.member);
        case TimerKey::Kind::join:
            return classic::on_join_timeout(turn, group);
        case TimerKey::Kind::sync:
            return classic::on_sync_timeout(turn, group);
        default:
            return;  // left by a managed group whose first records could not be written
    }
}

void ClassicGroup::remove(Turn& turn, const Group& group) const {
    turn.out.records.push_back(group_tombstone(group.id));
}

void ClassicGroup::check_invariants(const Group& group, const Timers& timers) const {
    const bool is_preparing = is(GroupState::preparing_rebalance);
    if (!is_preparing) MOLDAU_ASSERT(is(GroupState::empty) == members().empty());
    MOLDAU_ASSERT(leader() ? has(*leader()) : members().empty());
    // Every rebalance ends.
    if (is_preparing) MOLDAU_ASSERT(timers.is_set({TimerKey::Kind::join, group.id, {}}));
    std::size_t joining = 0;
    for (const auto& [member_id, member] : members()) {
        MOLDAU_ASSERT(member_id == member.id && !is_pending(member_id));
        assert_instance_held(*this, member.instance_id, member_id);
        // A request waits only in the state whose end answers it.
        MOLDAU_ASSERT(!member.joining || is_preparing);
        MOLDAU_ASSERT(!member.syncing || is(GroupState::completing_rebalance));
        if (member.joining) ++joining;
    }
    MOLDAU_ASSERT(joining == joining_count());
}

}  // namespace moldau::coordinator
