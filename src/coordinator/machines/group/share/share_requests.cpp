// GroupMachine's handlers of share groups.

#include "../machine_state.h"
#include "share_protocol.h"

namespace moldau::coordinator {

void GroupMachine::handle(Ticket ticket, const protocol::ShareGroupHeartbeatRequest& request, const Caller& caller,
                          const Context& context, GroupOutput& out) {
    Turn turn = state_->turn(context, out);
    out.answer(ticket, share_group::heartbeat(turn, state_->find(request.group_id), request, caller));
}

void GroupMachine::handle(Ticket ticket, const BeginShareReset& request, const Caller& caller, const Context& context,
                          GroupOutput& out) {
    Turn turn = state_->turn(context, out);
    out.answer(ticket, share_group::begin_reset(turn, state_->find(request.group_id), request));
    if (!out.records.empty())
        out.note("share group {}: start offsets are reset: client '{}' at {} asked for it", request.group_id,
                 caller.client_id, caller.host);
}

void GroupMachine::handle(Ticket ticket, const BeginShareDeletion& request, const Caller& caller,
                          const Context& context, GroupOutput& out) {
    Turn turn = state_->turn(context, out);
    out.answer(ticket, share_group::begin_deletion(turn, state_->find(request.group_id), request));
    if (!out.records.empty())
        out.note("share group {}: the state of topics is deleted: client '{}' at {} asked for it", request.group_id,
                 caller.client_id, caller.host);
}

void GroupMachine::handle(Ticket ticket, const FinishShareWork& request, const Caller& /*caller*/,
                          const Context& context, GroupOutput& out) {
    Turn turn = state_->turn(context, out);
    out.answer(ticket, share_group::finish_work(turn, state_->find(request.group_id), request));
}

void GroupMachine::handle(Ticket ticket, const ListShareTopics& request, const Caller& /*caller*/,
                          const Context& /*context*/, GroupOutput& out) {
    const Group* group = state_->find(request.group_id);
    ShareWork listed;
    if (group != nullptr && group->is(GroupType::share))
        listed.topics = group->as<ShareGroup>()->state_partitions().initialized;
    out.answer(ticket, std::move(listed));
}

void GroupMachine::handle(Ticket ticket, const DescribeShareGroup& request, const Caller& /*caller*/,
                          const Context& context, GroupOutput& out) {
    const Group* group = state_->find(request.group_id);
    DescribedShareGroup refusal{.error_code = protocol::ErrorCode::invalid_request,
                                .group_id = protocol::Text(request.group_id)};
    if (group == nullptr || !group->is(GroupType::share)) {
        refusal.error_code = protocol::ErrorCode::group_id_not_found;
        refusal.error_message = protocol::error_text(fmt::format("Share group {} not found.", request.group_id));
        return out.answer(ticket, std::move(refusal));
    }
    DescribedShareGroup described = share_group::describe(*context.image, group->id, *group->as<ShareGroup>());
    if (size_in_memory(described) > request.room_bytes) return out.answer(ticket, std::move(refusal));
    out.answer(ticket, std::move(described));
}

std::size_t size_in_memory(const DescribedShareGroup& group) {
    std::size_t bytes = sizeof(group) + group.group_id.size();
    for (const auto& member : group.members) {
        bytes += sizeof(member) + member.member_id.size() + member.client_id.size() + member.client_host.size();
        for (const protocol::Text& topic : member.subscribed_topic_names) bytes += sizeof(topic) + topic.size();
        for (const auto& topic : member.assignment.topic_partitions)
            bytes += sizeof(topic) + topic.topic_name.size() + topic.partitions.size() * sizeof(PartitionIndex);
    }
    return bytes;
}

}  // namespace moldau::coordinator
