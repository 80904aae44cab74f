// ConsumerGroupHeartbeat: who may join, and what a member that lives on changes.

#include <algorithm>

#include <fmt/ranges.h>

#include "../topic_expression.h"
#include "consumer_records.h"
#include "embedded_protocol.h"
#include "member_update.h"
#include "migration.h"

namespace moldau::coordinator::consumer {
namespace {

using protocol::ConsumerGroupHeartbeatRequest;
using protocol::ConsumerGroupHeartbeatResponse;
using protocol::ErrorCode;

/// From this version on members choose their ids themselves.
constexpr std::int16_t first_version_with_own_ids = 1;

/// The default of max.poll.interval.ms, which clients send as their rebalance timeout.
constexpr std::int32_t default_rebalance_timeout_ms = 300'000;

/// Returns whether a join omits its unchanged fields, as other heartbeats do. librdkafka sends such a join after it has
/// unsubscribed during a revocation, and INVALID_REQUEST would end the consumer.
bool is_partial_join(const ConsumerGroupHeartbeatRequest& request) {
    return request.member_epoch == joining_epoch && request.rebalance_timeout_ms == -1 && !request.topic_partitions;
}

ConsumerGroupHeartbeatResponse refused(const Refusal& refusal) {
    ConsumerGroupHeartbeatResponse response;
    response.error_code = refusal.error;
    response.error_message = protocol::error_text(refusal.message);
    return response;
}

Refusal check_request(const Turn& turn, const ConsumerGroupHeartbeatRequest& request, std::int16_t version) {
    const auto invalid = [](std::string_view why) { return Refusal{ErrorCode::invalid_request, std::string(why)}; };
    if (!turn.options.consumer.is_enabled)
        return {ErrorCode::unsupported_version, "group.coordinator.rebalance.protocols does not name 'consumer'."};
    const std::int32_t epoch = request.member_epoch;
    const bool has_id = version >= first_version_with_own_ids || epoch > joining_epoch || epoch == leaving_epoch;
    if (has_id && request.member_id.empty()) return invalid("MemberId can't be empty.");
    if (request.group_id.empty()) return invalid("GroupId can't be empty.");
    if (request.instance_id && request.instance_id->empty()) return invalid("InstanceId can't be empty.");
    if (request.rack_id && request.rack_id->empty()) return invalid("RackId can't be empty.");
    if (epoch == joining_epoch && !is_partial_join(request)) {
        if (request.rebalance_timeout_ms == -1) return invalid("RebalanceTimeoutMs is needed to join.");
        if (!request.topic_partitions || !request.topic_partitions->empty())
            return invalid("TopicPartitions must be empty to join.");
        if (!request.subscribed_topic_names && !request.subscribed_topic_regex)
            return invalid("SubscribedTopicNames or SubscribedTopicRegex is needed to join.");
    } else if (epoch == static_leaving_epoch && !request.instance_id) {
        return invalid("InstanceId can't be null.");
    } else if (epoch < static_leaving_epoch) {
        return invalid("MemberEpoch is invalid.");
    }
    const auto& assignors = turn.options.consumer.assignors;
    if (request.server_assignor && std::ranges::find(assignors, request.server_assignor->view()) == assignors.end())
        return {ErrorCode::unsupported_assignor,
                fmt::format("ServerAssignor {} is not supported. Supported assignors: {}.", *request.server_assignor,
                            fmt::join(assignors, ", "))};
    return {};
}

bool owns_no_more_than(const OwnedPartitions& owned, const AssignedByTopic& assigned) {
    return owned && std::ranges::all_of(*owned, [&](const auto& topic) {
               return std::ranges::all_of(topic.partitions, [&](PartitionIndex index) {
                   return find_partition(assigned, topic.topic_id, index) != nullptr;
               });
           });
}

/// A member that was fenced, or starts anew, comes with epoch 0 in any state. One with its previous epoch has not seen
/// the last answer.
Refusal check_epoch(const MemberProgress& progress, const ConsumerGroupHeartbeatRequest& request) {
    const std::int32_t told = request.member_epoch;
    const bool is_known = told == joining_epoch || told == progress.epoch ||
                          (told < progress.epoch && told == progress.previous_epoch &&
                           owns_no_more_than(request.topic_partitions, progress.assigned));
    if (is_known) return {};
    return {ErrorCode::fenced_member_epoch,
            fmt::format("The member's epoch is {}, not {}. It must give up all partitions and join again.",
                        progress.epoch, told)};
}

bool is_at(const Subscription& subscription, const Caller& caller) {
    const std::string_view host = subscription.client_host;
    return subscription.client_id == caller.client_id && host.starts_with('/') && host.substr(1) == caller.host;
}

/// What the request says of the member; what it leaves out stays. Returns nullopt if nothing changes.
std::optional<Subscription> changed_subscription(const Subscription& before,
                                                 const ConsumerGroupHeartbeatRequest& request, const Caller& caller) {
    const bool says_something = request.instance_id || request.rack_id || request.rebalance_timeout_ms != -1 ||
                                request.subscribed_topic_names || request.subscribed_topic_regex ||
                                request.server_assignor;
    if (!says_something && !before.classic && is_at(before, caller)) return std::nullopt;
    Subscription after = before;
    if (request.instance_id) after.instance_id = request.instance_id->str();
    if (request.rack_id) after.rack_id = request.rack_id->str();
    if (request.rebalance_timeout_ms != -1) after.rebalance_timeout_ms = request.rebalance_timeout_ms;
    if (after.rebalance_timeout_ms == -1) after.rebalance_timeout_ms = default_rebalance_timeout_ms;
    if (request.subscribed_topic_names) after.topics = sorted_names(*request.subscribed_topic_names);
    if (request.subscribed_topic_regex) after.regex = request.subscribed_topic_regex->str();
    if (request.server_assignor) after.assignor = request.server_assignor->str();
    after.client_id = std::string(caller.client_id);
    after.client_host = fmt::format("/{}", caller.host);
    after.classic.reset();
    if (after == before) return std::nullopt;
    return after;
}

/// A member that waits for partitions asks again soon, so that they do not lie idle.
std::int32_t next_heartbeat_ms(const MemberUpdate& update, const MemberProgress& progress) {
    constexpr std::int32_t while_waiting_ms = 500;
    const std::int32_t usual_ms = update.settings().heartbeat_interval_ms;
    const bool waits = progress.state == MemberState::unreleased_partitions || update.target_is_due();
    return waits ? std::min(usual_ms, while_waiting_ms) : usual_ms;
}

/// The assignment is told when it has changed, and to who joins or says everything of itself.
ConsumerGroupHeartbeatResponse answer(const ConsumerGroupHeartbeatRequest& request, std::string_view member_id,
                                      const MemberUpdate& update, const MemberProgress& progress) {
    ConsumerGroupHeartbeatResponse response;
    response.member_id = protocol::Text(std::string(member_id));
    response.member_epoch = progress.epoch;
    response.heartbeat_interval_ms = next_heartbeat_ms(update, progress);
    const bool says_all = request.rebalance_timeout_ms != -1 && request.topic_partitions &&
                          (request.subscribed_topic_names || request.subscribed_topic_regex);
    if (request.member_epoch != joining_epoch && !says_all && progress.assigned == update.before().progress.assigned)
        return response;
    auto& assignment = response.assignment.emplace();
    for (const auto& [topic, partitions] : progress.assigned) {
        auto& told = assignment.topic_partitions.emplace_back();
        told.topic_id = topic;
        told.partitions.reserve(partitions.size());
        for (const AssignedPartition& partition : partitions) told.partitions.push_back(partition.index);
    }
    return response;
}

ConsumerGroupHeartbeatResponse join_or_live_on(Turn& turn, ConsumerGroup& group,
                                               const ConsumerGroupHeartbeatRequest& request, const Caller& caller) {
    const std::string generated_id = request.member_id.empty() ? new_member_id(turn) : std::string();
    const std::string_view member_id = generated_id.empty() ? request.member_id.view() : generated_id;
    // A new member without a subscription would never get partitions. UNKNOWN_MEMBER_ID makes it send all fields.
    const bool has_subscription = request.subscribed_topic_names || request.subscribed_topic_regex;
    Applicant applicant{.member_id = member_id, .joins = request.member_epoch == joining_epoch && has_subscription};
    if (request.instance_id) applicant.instance_id = *request.instance_id;
    applicant.may_describe = caller.may_describe;
    MemberUpdate update(turn, request.group_id, group, applicant);
    Refusal refusal = update.find_member();
    if (refusal.error == ErrorCode::none) refusal = check_epoch(update.before().progress, request);
    if (refusal.error != ErrorCode::none) return refused(refusal);
    const auto changed = changed_subscription(update.before().subscription, request, caller);
    if (changed && changed->regex != update.before().subscription.regex && !group.regexes().contains(changed->regex)) {
        if (const auto expression = TopicExpression::compile(changed->regex); !expression)
            return refused(
                {ErrorCode::invalid_regular_expression, fmt::format("SubscribedTopicRegex '{}' is not valid: {}.",
                                                                    changed->regex, expression.error().message)});
    }
    if (changed && !applicant.joins && changed->topics != update.before().subscription.topics)
        group.departures.add(*changed, "it has changed its subscription", turn.context.wall_time);
    const OwnedPartitions no_partitions(std::in_place);
    const MemberProgress& progress =
        update.apply(changed, is_partial_join(request) ? no_partitions : request.topic_partitions);
    turn.set_timer(session_key(request.group_id, member_id), update.settings().session_timeout_ms);
    return answer(request, member_id, update, progress);
}

ConsumerGroupHeartbeatResponse leave(Turn& turn, Group& group, const ConsumerGroupHeartbeatRequest& request) {
    const ConsumerGroup& consumer = *group.as<ConsumerGroup>();
    const std::string id = request.member_id.str();
    if (request.instance_id) {
        const std::string* holder = consumer.find_static(*request.instance_id);
        if (holder == nullptr)
            return refused(
                {ErrorCode::unknown_member_id, fmt::format("Instance id {} is unknown.", *request.instance_id)});
        if (*holder != id)
            return refused({ErrorCode::fenced_instance_id,
                            fmt::format("Instance id {} belongs to member {} now.", *request.instance_id, *holder)});
    }
    const ConsumerMember* member = consumer.find(id);
    if (member == nullptr)
        return refused({ErrorCode::unknown_member_id, fmt::format("{} is not a member of the group.", id)});
    if (request.member_epoch != static_leaving_epoch)
        group.kind().departures.add(member->subscription, "it has left", turn.context.wall_time);
    if (request.member_epoch == static_leaving_epoch) {
        MemberProgress away = member->progress;
        away.epoch = static_leaving_epoch;
        away.state = MemberState::stable;
        away.revoking.clear();
        for (auto& [topic, partitions] : away.assigned)
            for (AssignedPartition& partition : partitions) partition.epoch = 0;
        turn.out.records.push_back(write_progress(group.id, id, away));
        turn.timers.cancel(rebalance_key(group.id, id));
        turn.out.note("group {}: static {} leaves for a while", group.id, described(id, member->subscription));
    } else {
        turn.out.note("group {}: {} leaves", group.id, described(id, member->subscription));
        remove_members(turn, group, std::span(&id, 1));
    }
    ConsumerGroupHeartbeatResponse response;
    response.member_id = request.member_id.owned();
    response.member_epoch = request.member_epoch;
    return response;
}

}  // namespace

ConsumerGroupHeartbeatResponse heartbeat(Turn& turn, Group* group, const ConsumerGroupHeartbeatRequest& request,
                                         const Caller& caller) {
    if (const Refusal refusal = check_request(turn, request, caller.api_version); refusal.error != ErrorCode::none)
        return refused(refusal);
    const bool is_consumer = group != nullptr && group->is(GroupType::consumer);
    if (!is_consumer && request.member_epoch != joining_epoch)
        return refused({ErrorCode::group_id_not_found, fmt::format("Consumer group {} not found.", request.group_id)});
    if (!is_consumer && group != nullptr && group->managed)
        return refused({ErrorCode::group_id_not_found, fmt::format("Group {} is not a consumer group.", group->id)});
    if (request.member_epoch < joining_epoch) return leave(turn, *group, request);
    if (is_consumer) return join_or_live_on(turn, *group->as<ConsumerGroup>(), request, caller);
    auto created = std::make_unique<ConsumerGroup>();
    if (group != nullptr && !group->classic.is(GroupState::empty)) {
        created = upgrade(turn, *group);
        if (created == nullptr)
            return refused({ErrorCode::group_id_not_found,
                            fmt::format("Group {} uses the classic protocol and cannot be converted.", group->id)});
    } else if (group != nullptr && group->stored) {
        turn.out.records.push_back(group_tombstone(group->id));
    }
    auto response = join_or_live_on(turn, *created, request, caller);
    if (response.error_code != ErrorCode::none) turn.out.records.clear();
    return response;
}

}  // namespace moldau::coordinator::consumer
