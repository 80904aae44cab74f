#include "voter_changes.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "rpc.h"

namespace moldau::raft {
namespace {

using protocol::ErrorCode;

void append_voters(Context& context, const Role& leader, const VoterSet& voters, Now now) {
    const ControlRecord records[] = {voters.to_record()};
    context.log().append_control(leader.epoch(), records, now.wall);
}

/// Kafka's answers to these two have a message, and no leader.
template <class M>
void reply(Context& context, const Message& message, ErrorCode error, const std::string& text) {
    M response;
    response.error_code = error;
    response.error_message.reset();
    if (!text.empty()) response.error_message = protocol::Text(text);
    context.reply(message, std::move(response));
}

void reply_to_change(Context& context, const Message& message, ErrorCode error, const std::string& text) {
    if (std::holds_alternative<protocol::AddRaftVoterRequest>(std::get<Request>(message.body))) {
        reply<protocol::AddRaftVoterResponse>(context, message, error, text);
    } else {
        reply<protocol::RemoveRaftVoterResponse>(context, message, error, text);
    }
}

}  // namespace

bool VoterChanges::is_committed(const Context& context, Offset high_watermark) {
    return context.log().control().voters_offset() < high_watermark;
}

Result<VoterSet> VoterChanges::identify_static_voters(const Context& context) const {
    if (context.log().control().kraft_version() != 0) return fail(Errc::invalid, "kraft.version is 1 already");
    std::vector<Voter> voters{context.own_voter()};
    for (const NodeId id : context.voters().ids()) {
        if (id == context.self().id) continue;
        const auto found = announced_.find(id);
        if (found == announced_.end())
            return fail(Errc::invalid, fmt::format("controller {} has not announced its directory id: start it, and "
                                                   "try again after a few seconds",
                                                   id));
        if (found->second.key.directory_id.is_zero() || found->second.max_kraft_version < 1)
            return fail(Errc::invalid, fmt::format("controller {} does not support it", id));
        voters.push_back(found->second);
    }
    return VoterSet(std::move(voters));
}

VoterChanges::Outcome VoterChanges::refuse_now(const Context& context, Offset high_watermark) const {
    if (context.log().control().kraft_version() < 1)
        return Refusal{
            ErrorCode::unsupported_version,
            "kraft.version 0 has static voters: run 'moldau cluster features upgrade kraft.version=1' first"};
    if (!is_committed(context, high_watermark))
        return Refusal{ErrorCode::request_timed_out, "the last change of the voters is not committed yet: try again"};
    return std::nullopt;
}

void VoterChanges::serve(Context& context, const Role& leader, const Message& message, LeadersView view, Now now) {
    const auto& request = std::get<Request>(message.body);
    if (const auto* changed = std::get_if<protocol::UpdateRaftVoterRequest>(&request)) {
        protocol::UpdateRaftVoterResponse response;
        if (const Outcome refusal = update(context, leader, *changed, view, now)) response.error_code = refusal->error;
        return rpc::reply(context, leader, message, std::move(response));
    }
    const auto* added = std::get_if<protocol::AddRaftVoterRequest>(&request);
    const Outcome refusal =
        added != nullptr ? add(context, leader, *added, view, now)
                         : remove(context, leader, std::get<protocol::RemoveRaftVoterRequest>(request), view, now);
    if (refusal) return reply_to_change(context, message, refusal->error, refusal->message);
    if (added != nullptr && !added->ack_when_committed) return reply_to_change(context, message, ErrorCode::none, "");
    Request kind = protocol::RemoveRaftVoterRequest{};
    if (added != nullptr) kind = protocol::AddRaftVoterRequest{};
    waiting_.push_back({.request = {.peer = message.peer, .correlation = message.correlation, .body = std::move(kind)},
                        .record = context.log().end() - 1,
                        .deadline = now.monotonic + context.timing().request_timeout_ms});
}

void VoterChanges::answer(Context& context, Offset high_watermark, Now now) {
    std::erase_if(waiting_, [&](const Waiting& change) {
        const bool is_done = change.record < high_watermark;
        if (!is_done && now.monotonic < change.deadline) {
            context.wake_at(change.deadline);
            return false;
        }
        reply_to_change(context, change.request, is_done ? ErrorCode::none : ErrorCode::request_timed_out,
                        is_done ? "" : "the change is written, but not committed yet");
        return true;
    });
}

std::vector<Message> VoterChanges::take_waiting() {
    std::vector<Message> requests;
    for (Waiting& change : waiting_) requests.push_back(std::move(change.request));
    waiting_.clear();
    return requests;
}

VoterChanges::Outcome VoterChanges::add(Context& context, const Role& leader,
                                        const protocol::AddRaftVoterRequest& request, LeadersView view, Now now) const {
    if (Outcome refusal = refuse_now(context, view.high_watermark)) return refusal;
    Voter voter{.key = {request.voter_id, request.voter_directory_id},
                .endpoints = rpc::endpoints_of(request.listeners)};
    if (voter.key.id < NodeId(0) || voter.key.directory_id.is_zero())
        return Refusal{ErrorCode::invalid_request, "a voter needs a node id and a directory id"};
    if (std::ranges::find(voter.endpoints, context.options().listener, &Endpoint::listener) == voter.endpoints.end())
        return Refusal{ErrorCode::invalid_request,
                       fmt::format("the voter has no endpoint for the listener {}", context.options().listener)};
    if (context.voters().find(voter.key.id) != nullptr)
        return Refusal{ErrorCode::duplicate_voter, fmt::format("node {} is a voter already", voter.key.id)};
    // Whoever fetches with a directory id knows kraft.version 1, too.
    if (!view.followers.is_caught_up(voter.key, now))
        return Refusal{
            ErrorCode::request_timed_out,
            fmt::format("node {} has not caught up with the metadata log: start it, and try again", voter.key.id)};
    append_voters(context, leader, context.voters().with(std::move(voter)), now);
    return std::nullopt;
}

VoterChanges::Outcome VoterChanges::remove(Context& context, const Role& leader,
                                           const protocol::RemoveRaftVoterRequest& request, LeadersView view,
                                           Now now) const {
    if (Outcome refusal = refuse_now(context, view.high_watermark)) return refusal;
    const Voter* voter = context.voters().find(request.voter_id);
    const ReplicaKey key{request.voter_id, request.voter_directory_id};
    if (voter == nullptr || voter->key != key || context.voters().size() == 1)
        return Refusal{
            ErrorCode::voter_not_found,
            fmt::format("node {} with directory {} is not a voter, or is the last voter", key.id, key.directory_id)};
    const VoterSet remaining = context.voters().without(key.id);
    // The new set counts once it is appended. If it cannot commit its own record, the quorum is lost for good.
    const MonotonicMs since = now.monotonic - context.timing().fetch_timeout_ms * 3 / 2;
    if (!view.followers.hears_majority(context, remaining, since))
        return Refusal{
            ErrorCode::request_timed_out,
            "most of the remaining controllers do not run or have not caught up: start or remove those first"};
    append_voters(context, leader, remaining, now);
    return std::nullopt;
}

VoterChanges::Outcome VoterChanges::update(Context& context, const Role& leader,
                                           const protocol::UpdateRaftVoterRequest& request, LeadersView view, Now now) {
    const Voter voter{.key = {request.voter_id, request.voter_directory_id},
                      .endpoints = rpc::endpoints_of(request.listeners),
                      .min_kraft_version = request.kraft_version_feature.min_supported_version,
                      .max_kraft_version = request.kraft_version_feature.max_supported_version};
    const std::int16_t version = context.log().control().kraft_version();
    const bool is_sane =
        std::ranges::find(voter.endpoints, context.options().listener, &Endpoint::listener) != voter.endpoints.end() &&
        voter.min_kraft_version <= version && version <= voter.max_kraft_version;
    if (!is_sane) return Refusal{ErrorCode::invalid_request, {}};
    if (!context.voters().contains(voter.key)) return Refusal{ErrorCode::voter_not_found, {}};
    // Static voters stand in every node's configuration: there is nothing to write.
    if (version == 0) announced_.insert_or_assign(voter.key.id, voter);
    if (version == 0 || *context.voters().find(voter.key.id) == voter) return std::nullopt;
    if (Outcome refusal = refuse_now(context, view.high_watermark)) return refusal;
    append_voters(context, leader, context.voters().with(voter), now);
    return std::nullopt;
}

}  // namespace moldau::raft
