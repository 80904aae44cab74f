#pragma once
// Members of a consumer group: their timers, and what is written when they go. For the files of this directory alone.

#include <span>
#include <string>
#include <string_view>

#include "consumer_protocol.h"

namespace moldau::coordinator::consumer {

/// Why a request is refused.
struct Refusal {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    std::string message{};
};

inline TimerKey session_key(std::string_view group_id, std::string_view member_id) {
    return {TimerKey::Kind::session, std::string(group_id), std::string(member_id)};
}
inline TimerKey rebalance_key(std::string_view group_id, std::string_view member_id) {
    return {TimerKey::Kind::rebalance, std::string(group_id), std::string(member_id)};
}

/// A classic member has to join, or to sync, until then.
inline TimerKey join_key(std::string_view group_id, std::string_view member_id) {
    return {TimerKey::Kind::join, std::string(group_id), std::string(member_id)};
}
inline TimerKey sync_key(std::string_view group_id, std::string_view member_id) {
    return {TimerKey::Kind::sync, std::string(group_id), std::string(member_id)};
}

std::string new_member_id(const Turn& turn);

/// The member must have given up partitions within its rebalance timeout, if it has to.
void set_rebalance_timer(Turn& turn, std::string_view group_id, std::string_view member_id,
                         const MemberProgress& progress, const Subscription& subscription);

void cancel_timers(Turn& turn, std::string_view group_id, std::string_view member_id);

/// Writes tombstones for the member alone.
void write_member_tombstones(Turn& turn, std::string_view group_id, std::string_view member_id);
/// They leave: the group's epoch rises, or it becomes a classic one. Requires: at least one, and all are members.
void remove_members(Turn& turn, Group& group, std::span<const std::string> member_ids);

}  // namespace moldau::coordinator::consumer
