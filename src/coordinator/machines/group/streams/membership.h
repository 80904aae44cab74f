#pragma once
// The timers of a streams group's members, and the records that remove a member.

#include <string>
#include <string_view>

#include "../turn.h"
#include "streams_group.h"

namespace moldau::coordinator::streams {

/// Why a request is rejected.
struct Rejection {
    protocol::ErrorCode error;
    std::string message;
};

inline TimerKey timer_key(TimerKey::Kind kind, std::string_view group_id, std::string_view member_id = {}) {
    return {kind, std::string(group_id), std::string(member_id)};
}

/// Starts the rebalance timeout if the member has tasks to give up, otherwise cancels it.
void set_rebalance_timer(Turn& turn, std::string_view group_id, std::string_view member_id, const Progress& progress,
                         const MemberMetadata& metadata);

/// Writes the member's tombstones and cancels its timers. The group's epoch stays.
void erase_member(Turn& turn, std::string_view group_id, std::string_view member_id);
/// As erase_member(), and raises the group's epoch. Requires: it is a member.
void evict_member(Turn& turn, std::string_view group_id, const StreamsGroup& group, std::string_view member_id);

}  // namespace moldau::coordinator::streams
