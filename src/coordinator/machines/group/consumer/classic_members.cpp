// Members of a consumer group that speak the classic protocol, while their clients are replaced one by one. They join
// to learn of a new epoch, and are answered at once; their generation is their epoch.

#include <algorithm>

#include "../classic/round.h"
#include "embedded_protocol.h"
#include "member_update.h"
#include "migration.h"

namespace moldau::coordinator::consumer {
namespace {

using classic::join_refusal;
using protocol::ErrorCode;

constexpr std::string_view consumer_protocol_type = "consumer";
/// From this version on members are promised an id first, and come again with it (KIP-394).
constexpr std::int16_t first_version_with_promised_ids = 4;

/// All classic members must have a way to assign in common, should the group become a classic one again.
bool offers_what_others_do(const ConsumerGroup& group, const protocol::JoinGroupRequest& request) {
    return std::ranges::any_of(request.protocols, [&](const auto& offer) {
        return std::ranges::all_of(group.members(), [&](const auto& entry) {
            const auto& classic = entry.second.subscription.classic;
            return !classic || entry.first == request.member_id.view() ||
                   std::ranges::find(classic->offers, offer.name.view(), &MemberProtocol::name) !=
                       classic->offers.end();
        });
    });
}

/// Version 0 has the session timeout alone.
std::int32_t rebalance_timeout_ms(const protocol::JoinGroupRequest& request) {
    return request.rebalance_timeout_ms < 0 ? request.session_timeout_ms : request.rebalance_timeout_ms;
}

Subscription subscription_of(const protocol::JoinGroupRequest& request, const EmbeddedSubscription& said,
                             const Caller& caller) {
    Subscription subscription{.rack_id = said.rack_id,
                              .client_id = std::string(caller.client_id),
                              .client_host = fmt::format("/{}", caller.host),
                              .topics = said.topics,
                              .rebalance_timeout_ms = rebalance_timeout_ms(request)};
    if (request.group_instance_id) subscription.instance_id = request.group_instance_id->str();
    subscription.classic = {request.session_timeout_ms, protocols_of(request)};
    return subscription;
}

struct Found {
    ErrorCode error = ErrorCode::none;
    std::string_view id{};
    const ConsumerMember* member = nullptr;
};

Found find(const ConsumerGroup& group, std::string_view member_id, const std::optional<protocol::Text>& instance_id) {
    if (instance_id) {
        const std::string* holder = group.find_static(*instance_id);
        if (holder == nullptr) return {.error = ErrorCode::unknown_member_id};
        // An administrator removes a static member by its instance alone.
        if (member_id.empty()) member_id = *holder;
        if (*holder != member_id) return {.error = ErrorCode::fenced_instance_id};
    }
    const ConsumerMember* member = group.find(member_id);
    if (member == nullptr) return {.error = ErrorCode::unknown_member_id};
    return {.id = member_id, .member = member};
}

/// As `find`; the member must speak the classic protocol and be in this generation.
Found find_classic(const ConsumerGroup& group, std::string_view member_id,
                   const std::optional<protocol::Text>& instance_id, std::int32_t generation) {
    Found found =
        member_id.empty() ? Found{.error = ErrorCode::unknown_member_id} : find(group, member_id, instance_id);
    if (found.error != ErrorCode::none) return found;
    if (!found.member->is_classic()) return {.error = ErrorCode::unknown_member_id};
    if (found.member->progress.epoch != generation) return {.error = ErrorCode::illegal_generation};
    return found;
}

bool awaits_held_partitions(const ConsumerGroup& group, std::string_view member_id, const MemberProgress& progress) {
    const SharedAssignment target = group.target_of(member_id);
    return target != nullptr && std::ranges::any_of(*target, [&](const AssignedTopic& topic) {
               return std::ranges::any_of(topic.partitions, [&](PartitionIndex index) {
                   return find_partition(progress.assigned, topic.topic_id, index) == nullptr &&
                          group.is_held(topic.topic_id, index);
               });
           });
}

bool must_join_again(const ConsumerGroup& group, std::string_view member_id, const MemberProgress& progress) {
    return progress.epoch < group.epoch() || progress.state == MemberState::unrevoked_partitions ||
           (progress.state == MemberState::unreleased_partitions &&
            !awaits_held_partitions(group, member_id, progress));
}

void await_join(Turn& turn, const Group& group, const Found& found) {
    const TimerKey key = join_key(group.id, found.id);
    if (!turn.timers.is_set(key)) turn.set_timer(key, found.member->subscription.rebalance_timeout_ms);
}

Assignment without_epochs(const AssignedByTopic& assigned) {
    Assignment assignment;
    for (const auto& [topic, partitions] : assigned) {
        auto& told = assignment.emplace_back(topic);
        for (const AssignedPartition& partition : partitions) told.partitions.push_back(partition.index);
    }
    return assignment;
}

}  // namespace

bool gives_way_to(Turn& turn, Group& group, const protocol::JoinGroupRequest& request) {
    const ConsumerGroup& consumer = *group.as<ConsumerGroup>();
    if (consumer.is_empty()) return true;
    if (!request.group_instance_id || !request.member_id.empty()) return false;
    const std::string* holder = consumer.find_static(*request.group_instance_id);
    if (holder == nullptr || consumer.find(*holder)->is_classic()) return false;
    if (consumer.members().size() == 1) return turn.options.consumer.allows_downgrade;
    const std::span<const std::string> replaced(holder, 1);
    if (!can_downgrade(turn, consumer, replaced)) return false;
    downgrade(turn, group, replaced);
    return true;
}

protocol::JoinGroupResponse join(Turn& turn, Group& group, const protocol::JoinGroupRequest& request,
                                 const Caller& caller) {
    ConsumerGroup& consumer = *group.as<ConsumerGroup>();
    const ConsumerGroupOptions& options = turn.options.consumer;
    const auto said = request.protocols.empty()
                          ? std::nullopt
                          : read_subscription(request.protocols.front().metadata, *turn.context.image);
    if ((!options.allows_upgrade && !options.allows_downgrade) || request.protocol_type != consumer_protocol_type ||
        !said || !offers_what_others_do(consumer, request))
        return join_refusal(ErrorCode::inconsistent_group_protocol, request.member_id);
    const bool is_unknown = request.member_id.empty();
    const std::string member_id = is_unknown ? new_member_id(turn) : request.member_id.str();
    if (is_unknown && !request.group_instance_id && caller.api_version >= first_version_with_promised_ids)
        return join_refusal(ErrorCode::member_id_required, member_id);

    Applicant applicant{.member_id = member_id, .joins = is_unknown || !request.group_instance_id, .is_classic = true};
    if (request.group_instance_id) applicant.instance_id = *request.group_instance_id;
    applicant.may_describe = caller.may_describe;
    MemberUpdate update(turn, group.id, consumer, applicant);
    if (const Refusal refusal = update.find_member(); refusal.error != ErrorCode::none)
        return join_refusal(refusal.error, request.member_id);
    Subscription subscription = subscription_of(request, *said, caller);
    const bool has_changed = subscription != update.before().subscription;
    const auto changed = has_changed ? std::optional(std::move(subscription)) : std::nullopt;
    const MemberProgress& progress = update.apply(changed, said->owned);
    turn.timers.cancel(join_key(group.id, member_id));
    turn.set_timer(session_key(group.id, member_id), request.session_timeout_ms);
    turn.set_timer(sync_key(group.id, member_id), rebalance_timeout_ms(request));

    protocol::JoinGroupResponse response;
    response.member_id = protocol::Text(member_id);
    response.generation_id = progress.epoch;
    response.protocol_type = protocol::Text(std::string(consumer_protocol_type));
    response.protocol_name = request.protocols.front().name.owned();
    return response;
}

protocol::SyncGroupResponse sync(Turn& turn, const Group& group, const protocol::SyncGroupRequest& request) {
    const ConsumerGroup& consumer = *group.as<ConsumerGroup>();
    protocol::SyncGroupResponse response;
    const Found found = find_classic(consumer, request.member_id, request.group_instance_id, request.generation_id);
    response.error_code = found.error;
    if (found.error != ErrorCode::none) return response;
    const ClassicMembership& classic = *found.member->subscription.classic;
    const auto& offer = classic.offers.front();
    const MemberProgress& progress = found.member->progress;
    if ((request.protocol_type && *request.protocol_type != consumer_protocol_type) ||
        (request.protocol_name && *request.protocol_name != offer.name)) {
        response.error_code = ErrorCode::inconsistent_group_protocol;
    } else if (progress.epoch < consumer.target_epoch() && progress.state != MemberState::unrevoked_partitions) {
        await_join(turn, group, found);
        response.error_code = ErrorCode::rebalance_in_progress;
    } else {
        turn.timers.cancel(sync_key(group.id, found.id));
        turn.set_timer(session_key(group.id, found.id), classic.session_timeout_ms);
        const metadata::Image& image = *turn.context.image;
        const auto said = read_subscription(offer.metadata, image);
        response.protocol_type = protocol::Text(std::string(consumer_protocol_type));
        response.protocol_name = protocol::Text(offer.name);
        response.assignment = protocol::Blob(
            write_assignment(without_epochs(progress.assigned), said ? said->version : std::int16_t{0}, image));
    }
    return response;
}

ErrorCode heartbeat(Turn& turn, const Group& group, const protocol::HeartbeatRequest& request) {
    const ConsumerGroup& consumer = *group.as<ConsumerGroup>();
    const Found found = find_classic(consumer, request.member_id, request.group_instance_id, request.generation_id);
    if (found.error != ErrorCode::none) return found.error;
    turn.set_timer(session_key(group.id, found.id), found.member->subscription.classic->session_timeout_ms);
    if (!must_join_again(consumer, found.id, found.member->progress)) return ErrorCode::none;
    await_join(turn, group, found);
    return ErrorCode::rebalance_in_progress;
}

void leave(Turn& turn, Group& group, const protocol::LeaveGroupRequest& request,
           protocol::LeaveGroupResponse& response) {
    std::vector<std::string> gone;
    for (const auto& leaving : request.members) {
        const Found found = find(*group.as<ConsumerGroup>(), leaving.member_id, leaving.group_instance_id);
        auto& told = response.members.emplace_back();
        told.member_id = leaving.member_id.owned();
        if (leaving.group_instance_id) told.group_instance_id = leaving.group_instance_id->owned();
        told.error_code = found.error;
        if (found.error != ErrorCode::none || std::ranges::find(gone, found.id) != gone.end()) continue;
        turn.out.note("group {}: {} leaves (reason: {})", group.id, described(found.id, found.member->subscription),
                      leaving.reason ? leaving.reason->view() : std::string_view("not provided"));
        group.kind().departures.add(found.member->subscription,
                                    leaving.reason && !leaving.reason->empty() ? leaving.reason->view() : "it has left",
                                    turn.context.wall_time);
        gone.emplace_back(found.id);
    }
    if (!gone.empty()) remove_members(turn, group, gone);
}

}  // namespace moldau::coordinator::consumer
