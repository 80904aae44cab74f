// StreamsGroupHeartbeat: validates the request, finds or creates the group, and lets members leave.

#include <algorithm>

#include "../machine_state.h"
#include "heartbeat_response.h"
#include "streams_records.h"

namespace moldau::coordinator {
namespace streams {
namespace {

using protocol::ErrorCode;
using Request = protocol::StreamsGroupHeartbeatRequest;

bool is_blank(std::string_view text) {
    return std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) <= ' '; });
}

/// Returns why the request is malformed; empty if it is not.
std::string_view find_malformation(const Request& request) {
    const auto has_pattern = [](const auto& subtopology) { return !subtopology.source_topic_regex.empty(); };
    if (request.topology && std::ranges::any_of(request.topology->subtopologies, has_pattern))
        return "Patterns of source topics are not supported yet. Name the topics, or use group.protocol=classic.";
    if (is_blank(request.member_id)) return "MemberId can't be empty.";
    if (is_blank(request.group_id)) return "GroupId can't be empty.";
    if (request.instance_id && is_blank(*request.instance_id)) return "InstanceId can't be empty.";
    if (request.rack_id && is_blank(*request.rack_id)) return "RackId can't be empty.";
    if (request.member_epoch < static_leave_epoch) return "MemberEpoch is invalid.";
    if (request.member_epoch == static_leave_epoch && !request.instance_id) return "InstanceId can't be null.";
    const bool has_tasks = request.active_tasks.has_value();
    if (request.standby_tasks.has_value() != has_tasks || request.warmup_tasks.has_value() != has_tasks)
        return "ActiveTasks, StandbyTasks and WarmupTasks must be sent together.";
    if (request.member_epoch != join_epoch) return request.topology ? "Only a join may have a topology." : "";
    if (request.rebalance_timeout_ms == -1) return "RebalanceTimeoutMs is needed to join.";
    if (!has_tasks || !request.active_tasks->empty() || !request.standby_tasks->empty() ||
        !request.warmup_tasks->empty())
        return "ActiveTasks, StandbyTasks and WarmupTasks must be empty to join.";
    return request.topology ? "" : "Topology is needed to join.";
}

StreamsHeartbeatAnswer rejected(const Rejection& rejection) {
    StreamsHeartbeatAnswer answer;
    answer.response.error_code = rejection.error;
    answer.response.error_message = protocol::error_text(rejection.message);
    return answer;
}

void note_shutdown_request(Turn& turn, StreamsGroup& group, const Request& request) {
    if (!request.shutdown_application || group.soft().shutdown_requester) return;
    group.soft().shutdown_requester = request.member_id.str();
    turn.out.warn("group {}: member {} had a fatal error and asks all members to shut down", request.group_id,
                  request.member_id);
}

void leave_for_a_while(Turn& turn, const Request& request, const StreamsMember& member) {
    Progress away = member.progress;
    away.epoch = static_leave_epoch;
    away.revoking = {};
    // The instance starts again at epoch 0, and may commit for these tasks from then on.
    for (auto& [subtopology, partitions] : away.assigned[Role::active])
        for (auto& [partition, since] : partitions) since = join_epoch;
    turn.out.records.push_back(write_progress(request.group_id, request.member_id, away));
    set_rebalance_timer(turn, request.group_id, request.member_id, away, member.metadata);
    turn.out.note("group {}: static {} leaves for a while", request.group_id,
                  described(request.member_id, member.metadata));
}

StreamsHeartbeatAnswer leave(Turn& turn, StreamsGroup& group, const Request& request) {
    // A member that the group has removed already can still stop the application.
    if (!group.is_empty()) note_shutdown_request(turn, group, request);
    if (request.instance_id) {
        const std::string* holder = group.find_static(*request.instance_id);
        if (holder == nullptr)
            return rejected(
                {ErrorCode::unknown_member_id, fmt::format("Instance id {} is unknown.", *request.instance_id)});
        if (request.member_id != *holder)
            return rejected({ErrorCode::fenced_instance_id,
                             fmt::format("Instance id {} belongs to member {}.", *request.instance_id, *holder)});
    }
    const StreamsMember* member = group.find(request.member_id);
    if (member == nullptr)
        return rejected(
            {ErrorCode::unknown_member_id, fmt::format("{} is not a member of the group.", request.member_id)});
    if (request.member_epoch != static_leave_epoch)
        group.departures.add(member->metadata, "it has left", turn.context.wall_time);
    if (request.member_epoch == static_leave_epoch) {
        leave_for_a_while(turn, request, *member);
    } else {
        turn.out.note("group {}: {} leaves", request.group_id, described(request.member_id, member->metadata));
        evict_member(turn, request.group_id, group, request.member_id);
    }
    StreamsHeartbeatAnswer answer;
    answer.response.member_id = request.member_id.owned();
    answer.response.member_epoch = request.member_epoch;
    return answer;
}

StreamsHeartbeatAnswer join_or_stay(Turn& turn, StreamsGroup& group, const Request& request, const Caller& caller) {
    MemberUpdate update(turn, group, request, caller);
    if (const auto rejection = update.check()) return rejected(*rejection);
    update.apply();
    note_shutdown_request(turn, group, request);
    return respond(update, group, request, caller.api_version, *turn.context.image);
}

/// `former` is null or an empty classic group, whose offsets stay.
StreamsHeartbeatAnswer create_group(Turn& turn, const Group* former, const Request& request, const Caller& caller) {
    if (former != nullptr) turn.out.records.push_back(group_tombstone(former->id));
    // The replay of the records creates the real group, without the soft state of this one.
    StreamsGroup draft;
    StreamsHeartbeatAnswer answer = join_or_stay(turn, draft, request, caller);
    answer.response.endpoint_information_epoch = 0;
    if (answer.response.error_code != ErrorCode::none) turn.out.records.clear();
    return answer;
}

/// `group` is null if there is none with the request's id.
StreamsHeartbeatAnswer heartbeat(Turn& turn, Group* group, const Request& request, const Caller& caller) {
    if (const std::string_view reason = find_malformation(request); !reason.empty())
        return rejected({ErrorCode::invalid_request, std::string(reason)});
    if (const auto defect = request.topology ? find_defect(*request.topology) : std::nullopt)
        return rejected({ErrorCode::streams_invalid_topology, *defect});
    if (StreamsGroup* existing = group == nullptr ? nullptr : group->as<StreamsGroup>())
        return request.member_epoch < join_epoch ? leave(turn, *existing, request)
                                                 : join_or_stay(turn, *existing, request, caller);
    const bool is_available = group == nullptr || (group->is(GroupType::classic) && group->classic.is_empty());
    if (is_available && request.member_epoch == join_epoch) return create_group(turn, group, request, caller);
    if (is_available)
        return rejected({ErrorCode::group_id_not_found, fmt::format("Streams group {} not found.", request.group_id)});
    return rejected({ErrorCode::group_id_not_found,
                     fmt::format("Group {} is not a streams group, but a {} group. Only an empty classic group "
                                 "becomes a streams group.",
                                 group->id, name_of(group->kind().type()))});
}

}  // namespace
}  // namespace streams

void GroupMachine::handle(Ticket ticket, const protocol::StreamsGroupHeartbeatRequest& request, const Caller& caller,
                          const Context& context, GroupOutput& out) {
    Turn turn = state_->turn(context, out);
    out.answer(ticket, streams::heartbeat(turn, state_->find(request.group_id), request, caller));
}

}  // namespace moldau::coordinator
