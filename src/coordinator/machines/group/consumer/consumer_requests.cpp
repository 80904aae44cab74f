// GroupMachine's handlers of the consumer protocol.

#include "../machine_state.h"
#include "consumer_protocol.h"

namespace moldau::coordinator {

void GroupMachine::handle(Ticket ticket, const protocol::ConsumerGroupHeartbeatRequest& request, const Caller& caller,
                          const Context& context, GroupOutput& out) {
    Turn turn = state_->turn(context, out);
    out.answer(ticket, consumer::heartbeat(turn, state_->find(request.group_id), request, caller));
}

void GroupMachine::handle(Ticket ticket, const DescribeConsumerGroup& request, const Caller&, const Context& context,
                          GroupOutput& out) {
    const Group* group = state_->find(request.group_id);
    DescribedConsumerGroup refused;
    refused.group_id = protocol::Text(request.group_id);
    if (group == nullptr || !group->is(GroupType::consumer)) {
        refused.error_code = protocol::ErrorCode::group_id_not_found;
        refused.error_message = protocol::error_text(fmt::format("Consumer group {} not found.", request.group_id));
    } else if (consumer::described_bytes(*group->as<ConsumerGroup>()) > request.room_bytes) {
        refused.error_code = protocol::ErrorCode::invalid_request;
    } else {
        return out.answer(ticket, consumer::describe(state_->turn(context, out), *group));
    }
    out.answer(ticket, std::move(refused));
}

}  // namespace moldau::coordinator
