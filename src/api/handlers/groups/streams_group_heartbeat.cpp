// StreamsGroupHeartbeat 0-1: a member of a streams group joins, stays or leaves, and learns its tasks. Internal topics
// that the topology lacks are created with the client's rights.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <moldau/config/config_def.h>
#include <moldau/coordinator/streams_status.h>

#include "change_log.h"
#include "group_call.h"
#include "handlers/admin/mutation_quota.h"
#include "internal_topics.h"
#include "streams_group_handlers.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using StreamsResponse = protocol::StreamsGroupHeartbeatResponse;

/// Well below a session timeout. The next heartbeat tries again.
constexpr std::int32_t internal_topics_timeout_ms = 5'000;

StreamsResponse rejected_heartbeat(ErrorCode error, std::string_view message = {}) {
    StreamsResponse response;
    response.error_code = error;
    if (!message.empty()) response.error_message = protocol::error_text(message);
    return response;
}

std::optional<StreamsResponse> check_topology_topics(const Call& call,
                                                     const protocol::StreamsGroupHeartbeatRequest::Topology& topology) {
    const std::set<std::string_view> topics = topics_of_subtopologies(topology.subtopologies);
    for (const std::string_view topic : topics) {
        if (metadata::is_broker_state(topic))
            return rejected_heartbeat(ErrorCode::streams_invalid_topology,
                                      fmt::format("A topology must not use the broker's internal topic {}.", topic));
        if (const auto valid = metadata::check_topic_name(topic); !valid)
            return rejected_heartbeat(ErrorCode::streams_invalid_topology, valid.error().message);
    }
    for (const std::string_view topic : topics)
        if (!call.allows(Operation::describe, ResourceType::topic, topic))
            return rejected_heartbeat(ErrorCode::topic_authorization_failed);
    return std::nullopt;
}

/// Returns the first failure, or nullopt if all topics exist now. Creates none if the client may not create all.
runtime::Task<std::optional<std::string>> create_streams_topics(
    Call& call, std::vector<protocol::CreateTopicsRequest::CreatableTopic> topics) {
    const auto failure = [&call](std::string_view topic, std::string_view reason) {
        log_refused_creation(call, topic, reason);
        return fmt::format("{} cannot be created: {}", topic, reason);
    };
    if (!call.allows_quietly(Operation::create, ResourceType::cluster, cluster_resource))
        for (const auto& topic : topics)
            if (!call.allows(Operation::create, ResourceType::topic, topic.name))
                co_return failure(topic.name, "the client needs the right to CREATE it");
    protocol::CreateTopicsRequest creation;
    creation.topics = std::move(topics);
    creation.timeout_ms = internal_topics_timeout_ms;
    const auto created = co_await create_for_client(call, creation);
    log_creation(call, creation, created, "has it in its topology");
    if (!created) co_return failure(creation.topics.front().name, created.error().message);
    // Another member may have been faster.
    for (const auto& topic : created->topics)
        if (topic.error_code != ErrorCode::none && topic.error_code != ErrorCode::topic_already_exists)
            co_return failure(topic.name,
                              topic.error_message ? topic.error_message->str() : fmt::format("{}", topic.error_code));
    co_return std::nullopt;
}

void add_creation_failure(StreamsResponse& response, std::string_view failure) {
    for (auto& status : *response.status)
        if (status.status_code == std::to_underlying(coordinator::StreamsStatus::missing_internal_topics))
            status.status_detail = protocol::error_text(fmt::format("{}; {}", status.status_detail, failure));
}

}  // namespace

std::string_view why_streams_groups_are_off(const Call& call) {
    if (call.image().feature_level("streams.version") < 1)
        return "Streams groups need streams.version=1: turn it on with 'moldau cluster features upgrade "
               "streams.version=1'.";
    const auto protocols = call.shell.node.config(call.image()).broker_value("group.coordinator.rebalance.protocols");
    if (std::ranges::count(metadata::parse_list(protocols.value_or("")), "streams") == 0)
        return "group.coordinator.rebalance.protocols does not name 'streams'.";
    return {};
}

Answer<StreamsResponse> streams_group_heartbeat(Call& call, protocol::StreamsGroupHeartbeatRequest& request) {
    if (const std::string_view reason = why_streams_groups_are_off(call); !reason.empty())
        co_return rejected_heartbeat(ErrorCode::unsupported_version, reason);
    if (!call.allows(Operation::read, ResourceType::group, request.group_id))
        co_return rejected_heartbeat(ErrorCode::group_authorization_failed);
    if (request.topology) {
        if (auto rejection = check_topology_topics(call, *request.topology)) co_return std::move(*rejection);
    }
    auto answer = co_await ask_group<coordinator::StreamsHeartbeatAnswer>(call, request.group_id, request);
    if (!answer) co_return rejected_heartbeat(answer.error());
    StreamsResponse response = std::move(answer->response);
    if (answer->missing_topics.empty()) co_return response;
    if (const auto failure = co_await create_streams_topics(call, std::move(answer->missing_topics))) {
        add_creation_failure(response, *failure);
    } else {
        response.heartbeat_interval_ms =
            std::min(response.heartbeat_interval_ms, coordinator::waiting_heartbeat_interval_ms);
    }
    co_return response;
}

}  // namespace moldau::api
