// GroupMachine's handlers of the classic protocol. Consumer groups have classic members too, while they are converted.

#include "../consumer/consumer_protocol.h"
#include "../machine_state.h"
#include "classic_protocol.h"
#include "round.h"

namespace moldau::coordinator {
namespace {

using protocol::ErrorCode;

constexpr std::int16_t first_describe_version_with_unknown_groups = 6;

bool admits_classic_members(const Group* group) {
    return group != nullptr && (group->is(GroupType::classic) || group->is(GroupType::consumer));
}

/// A new member's id is a name of its client's with a UUID behind it, and a text as well.
bool leaves_room_for_id(const protocol::JoinGroupRequest& request, const Caller& caller) {
    constexpr std::size_t max_prefix_bytes = protocol::max_text_bytes - classic::member_id_suffix_bytes;
    const std::size_t prefix_bytes =
        request.group_instance_id ? request.group_instance_id->size() : caller.client_id.size();
    return !request.member_id.empty() || prefix_bytes <= max_prefix_bytes;
}

}  // namespace

bool is_within_member_bounds(const protocol::JoinGroupRequest& request) {
    if (request.protocols.size() > max_member_protocols) return false;
    std::size_t bytes = 0;
    for (const auto& offered : request.protocols) bytes += offered.name.size() + offered.metadata.size();
    return bytes <= max_member_protocol_bytes;
}

void GroupMachine::handle(Ticket ticket, const protocol::JoinGroupRequest& request, const Caller& caller,
                          const Context& context, GroupOutput& out) {
    const auto refuse = [&](ErrorCode error) { out.answer(ticket, classic::join_refusal(error, request.member_id)); };
    if (request.group_id.empty()) return refuse(ErrorCode::invalid_group_id);
    if (request.session_timeout_ms < state_->options.min_session_timeout_ms ||
        request.session_timeout_ms > state_->options.max_session_timeout_ms)
        return refuse(ErrorCode::invalid_session_timeout);
    if (!is_within_member_bounds(request) || !leaves_room_for_id(request, caller))
        return refuse(ErrorCode::invalid_request);
    Group* group = state_->find(request.group_id);
    const bool is_new = group == nullptr;
    // Who brings an id comes from a group that is no more.
    if (is_new && !request.member_id.empty()) return refuse(ErrorCode::unknown_member_id);
    if (is_new) group = &state_->create(request.group_id, context);
    Turn turn = state_->turn(context, out);
    if (group->is(GroupType::consumer)) {
        if (!consumer::gives_way_to(turn, *group, request))
            return out.answer(ticket, consumer::join(turn, *group, request, caller));
    } else if (group->managed && !group->managed->gives_way_to_classic()) {
        return refuse(ErrorCode::inconsistent_group_protocol);
    }
    const Timestamp created_at = group->managed ? context.wall_time : group->classic.state_since();
    classic::join(turn, *group, ticket, request, caller);
    // So that who commits to it, or lists groups, finds it after a change of coordinators, too.
    const bool replaces_managed = group->managed && group->classic.is_joined();
    if ((is_new || replaces_managed) && out.records.empty()) {
        if (replaces_managed) group->managed->remove(turn, *group);
        out.records.push_back(write_group_metadata(group->id, StoredMetadata{.state_since = created_at}));
    }
    out.waits = false;  // a round is in memory alone until its assignment is written
}

void GroupMachine::handle(Ticket ticket, const protocol::SyncGroupRequest& request, const Caller&,
                          const Context& context, GroupOutput& out) {
    Group* group = state_->find(request.group_id);
    if (request.group_id.empty()) return out.answer(ticket, classic::sync_refusal(ErrorCode::invalid_group_id));
    if (!admits_classic_members(group)) return out.answer(ticket, classic::sync_refusal(ErrorCode::unknown_member_id));
    Turn turn = state_->turn(context, out);
    if (group->managed) return out.answer(ticket, consumer::sync(turn, *group, request));
    classic::sync(turn, *group, ticket, request);
}

void GroupMachine::handle(Ticket ticket, const protocol::HeartbeatRequest& request, const Caller&,
                          const Context& context, GroupOutput& out) {
    protocol::HeartbeatResponse response;
    if (Group* group = state_->find(request.group_id); request.group_id.empty()) {
        response.error_code = ErrorCode::invalid_group_id;
    } else if (!admits_classic_members(group)) {
        response.error_code = ErrorCode::unknown_member_id;
    } else {
        Turn turn = state_->turn(context, out);
        response.error_code =
            group->managed ? consumer::heartbeat(turn, *group, request) : classic::heartbeat(turn, *group, request);
    }
    // A disk that stalls must not have members miss their sessions.
    out.waits = false;
    out.answer(ticket, response);
}

void GroupMachine::handle(Ticket ticket, const protocol::LeaveGroupRequest& request, const Caller&,
                          const Context& context, GroupOutput& out) {
    protocol::LeaveGroupResponse response;
    if (Group* group = state_->find(request.group_id); request.group_id.empty()) {
        response.error_code = ErrorCode::invalid_group_id;
    } else if (admits_classic_members(group)) {
        Turn turn = state_->turn(context, out);
        group->managed ? consumer::leave(turn, *group, request, response)
                       : classic::leave(turn, *group, request, response);
    } else {
        for (const auto& leaving : request.members) {
            auto& told = response.members.emplace_back();
            told.member_id = leaving.member_id.owned();
            told.group_instance_id = classic::owned(leaving.group_instance_id);
            told.error_code = ErrorCode::unknown_member_id;
        }
    }
    out.waits = false;
    out.answer(ticket, std::move(response));
}

void GroupMachine::handle(Ticket ticket, const DescribeGroup& request, const Caller& caller, const Context&,
                          GroupOutput& out) {
    if (const Group* group = state_->find(request.group_id); group != nullptr && !group->managed) {
        if (classic::described_bytes(*group) <= request.room_bytes)
            return out.answer(ticket, classic::describe(*group));
        DescribedGroup refused;
        refused.group_id = protocol::Text(request.group_id);
        refused.error_code = ErrorCode::invalid_request;
        return out.answer(ticket, std::move(refused));
    }
    DescribedGroup unknown;
    unknown.group_id = protocol::Text(request.group_id);
    unknown.group_state = "Dead";
    if (caller.api_version >= first_describe_version_with_unknown_groups) {
        unknown.error_code = ErrorCode::group_id_not_found;
        unknown.error_message = protocol::error_text(fmt::format("Group {} not found.", request.group_id));
    }
    out.answer(ticket, std::move(unknown));
}

}  // namespace moldau::coordinator
