#pragma once
// The decisions about one share group. A `group` that is null does not exist.

#include <string_view>

#include "../group_state.h"
#include "../turn.h"
#include "share_group.h"

namespace moldau::coordinator::share_group {

// members.cpp

ShareHeartbeat heartbeat(Turn& turn, const Group* group, const protocol::ShareGroupHeartbeatRequest& request,
                         const Caller& caller);
void remove_member(Turn& turn, std::string_view group_id, const ShareGroup& group, std::string_view member_id);
void restart_session(Turn& turn, std::string_view group_id, std::string_view member_id);
DescribedShareGroup describe(const metadata::Image& image, std::string_view group_id, const ShareGroup& group);

inline TimerKey session_key(std::string_view group_id, std::string_view member_id) {
    return {TimerKey::Kind::session, std::string(group_id), std::string(member_id)};
}

// state_partitions.cpp. An operation in progress is kept in timers, because a new group has no object yet.

/// Returns the partitions of these topics that the group has not initialized; none while another operation runs.
ShareTopics find_uninitialized(const Turn& turn, std::string_view group_id, const ShareGroup& group,
                               const std::set<std::string_view>& topics);
/// Requires: the record of the new group epoch `epoch` was written in this turn.
ShareWork begin_initialization(Turn& turn, std::string_view group_id, const ShareGroup& group, ShareTopics topics,
                               std::int32_t epoch);
ShareWork begin_reset(Turn& turn, const Group* group, const BeginShareReset& request);
ShareWork begin_deletion(Turn& turn, const Group* group, const BeginShareDeletion& request);
ShareWork finish_work(Turn& turn, const Group* group, const FinishShareWork& request);
/// No operation begins until the longest one would have ended.
void block_operations(Turn& turn, std::string_view group_id);
void unblock_operations(Turn& turn, std::string_view group_id);

}  // namespace moldau::coordinator::share_group
