// GroupMachine's handlers for committed offsets, which groups of all kinds share.

#include "classic/classic_protocol.h"
#include "machine_state.h"
#include "offsets.h"
#include "share/share_group.h"

namespace moldau::coordinator {
namespace {

using protocol::ErrorCode;

/// `group` is null if it does not exist. A commit without a generation creates it.
template <class Request>
ErrorCode check_committer(const Group* group, const Request& request, const Caller& caller, const Context& context) {
    if (group == nullptr && request.generation_id_or_member_epoch >= 0)
        return unknown_group_error(request, caller.api_version);
    static const Group nobody;
    const Group& checked = group == nullptr ? nobody : *group;
    return checked.kind().check_commit(checked, request, caller.api_version, *context.image);
}

}  // namespace

void GroupMachine::handle(Ticket ticket, const protocol::OffsetCommitRequest& request, const Caller& caller,
                          const Context& context, GroupOutput& out) {
    Group* group = state_->find(request.group_id);
    if (const ErrorCode error = check_committer(group, request, caller, context); error != ErrorCode::none)
        return out.answer(ticket, offsets::refuse_commit(request, error));
    if (group == nullptr) group = &state_->create(request.group_id, context);
    Turn turn = state_->turn(context, out);
    if (!group->classic.is(GroupState::completing_rebalance)) classic::note_alive(turn, *group, request.member_id);
    out.answer(ticket, offsets::commit(turn, *group, request));
}

void GroupMachine::handle(Ticket ticket, const protocol::TxnOffsetCommitRequest& request, const Caller& caller,
                          const Context& context, GroupOutput& out) {
    Group* group = state_->find(request.group_id);
    if (const ErrorCode error = check_committer(group, request, caller, context); error != ErrorCode::none)
        return out.answer(ticket, offsets::refuse_commit(request, error));
    if (group == nullptr) group = &state_->create(request.group_id, context);
    Turn turn = state_->turn(context, out);
    out.transaction = Producer{request.producer_id, request.producer_epoch};
    out.answer(ticket, offsets::commit(turn, *group, request));
}

void GroupMachine::handle(Ticket ticket, const FetchOffsets& request, const Caller& /*caller*/,
                          const Context& /*context*/, GroupOutput& out) {
    out.must_be_current = true;
    const Group* group = state_->find(request.group.group_id);
    const ErrorCode error = group == nullptr
                                ? ErrorCode::none
                                : group->kind().check_fetch(request.group.member_id, request.group.member_epoch);
    if (error == ErrorCode::none) return out.answer(ticket, offsets::fetch(group, request));
    OffsetsOfGroup refused;
    refused.group_id = request.group.group_id.owned();
    refused.error_code = error;
    out.answer(ticket, std::move(refused));
}

void GroupMachine::handle(Ticket ticket, const protocol::OffsetDeleteRequest& request, const Caller& caller,
                          const Context& context, GroupOutput& out) {
    protocol::OffsetDeleteResponse response;
    const Group* group = state_->find(request.group_id);
    if (request.group_id.empty()) {
        response.error_code = ErrorCode::invalid_group_id;
    } else if (group == nullptr) {
        response.error_code = ErrorCode::group_id_not_found;
    } else if (const ErrorCode error = group->kind().check_offset_delete(); error != ErrorCode::none) {
        response.error_code = error;
    } else {
        Turn turn = state_->turn(context, out);
        response = offsets::remove(turn, *group, request);
        if (!out.records.empty())
            out.note("group {}: committed offsets are deleted, {} in all: client '{}' at {} asked for it", group->id,
                     out.records.size(), caller.client_id, caller.host);
    }
    out.answer(ticket, std::move(response));
}

void GroupMachine::handle(Ticket ticket, const ForgetTopics& request, const Caller&, const Context& context,
                          GroupOutput& out) {
    Turn turn = state_->turn(context, out);
    out.is_atomic = false;
    for (const auto& [id, group] : state_->groups) {
        offsets::remove_topics(turn, group, request.topics);
        if (const auto* share = group.as<ShareGroup>()) share->forget_topics(turn, group, request.topics);
    }
    out.answer(ticket, Forgotten{});
}

}  // namespace moldau::coordinator
