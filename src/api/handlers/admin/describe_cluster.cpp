// DescribeCluster: the brokers, from a broker's listener; the controllers, from a controller's.

#include <algorithm>

#include <fmt/format.h>

#include <moldau/node/brokers.h>
#include <moldau/protocol/messages/describe_cluster.h>

#include "authorized_operations.h"
#include "handlers.h"

namespace moldau::api {
namespace {

constexpr std::int8_t brokers_type = 1;
constexpr std::int8_t controllers_type = 2;

std::string_view name_of(std::int8_t type) {
    return type == controllers_type ? "CONTROLLER" : "BROKER";
}

/// Lists the brokers beside MISMATCHED_ENDPOINT_TYPE. Kafka's clients see only the error; `moldau cluster` continues
/// with these addresses.
void add_broker_addresses(const Call& call, protocol::DescribeClusterResponse& response) {
    if (!call.allows(Operation::describe, ResourceType::cluster, cluster_resource)) return;
    response.cluster_id = protocol::Text(call.shell.node.cluster_id());
    for (const auto& [id, broker] : call.image().brokers) {
        if (broker.endpoints.empty()) continue;
        // A node that is only a controller may not know the names of the brokers' listeners.
        const metadata::Endpoint* endpoint = broker.find_endpoint(call.shell.node.options().inter_broker_listener);
        if (endpoint == nullptr) endpoint = &broker.endpoints.front();
        auto& entry = response.brokers.emplace_back();
        entry.broker_id = id;
        entry.host = protocol::Text(endpoint->host);
        entry.port = endpoint->port;
        if (broker.rack) entry.rack = protocol::Text(*broker.rack);
        entry.is_fenced = broker.fenced;
    }
}

}  // namespace

Answer<protocol::DescribeClusterResponse> describe_cluster(Call& call, protocol::DescribeClusterRequest& request) {
    using protocol::ErrorCode;
    protocol::DescribeClusterResponse response;
    const bool controller = call.shell.node.is_controller_listener(call.peer().listener);
    const std::int8_t here = controller ? controllers_type : brokers_type;
    response.endpoint_type = here;
    if (controller && !call.allows(Operation::alter, ResourceType::cluster, cluster_resource)) {
        response.error_code = ErrorCode::cluster_authorization_failed;
        co_return response;
    }
    if (request.endpoint_type != here) {
        const bool known = request.endpoint_type == brokers_type || request.endpoint_type == controllers_type;
        response.error_code = known ? ErrorCode::mismatched_endpoint_type : ErrorCode::unsupported_endpoint_type;
        response.error_message = protocol::Text(
            known
                ? fmt::format(
                      "endpoints of type {} can only be requested from a listener of that type; this one is of type {}",
                      name_of(request.endpoint_type), name_of(here))
                : fmt::format("there is no endpoint type {}; 1 are brokers, 2 are controllers", request.endpoint_type));
        if (controller && known && request.include_fenced_brokers) add_broker_addresses(call, response);
        co_return response;
    }
    const auto image = call.shell.node.view(call.shard()).image;
    response.cluster_id = protocol::Text(call.shell.node.cluster_id());
    response.controller_id = node::told_controller(*image);
    const auto fenced = request.include_fenced_brokers ? node::Fenced::included : node::Fenced::left_out;
    for (const auto& broker : controller ? node::controllers_at(*image, call.peer().listener)
                                         : node::brokers_at(*image, call.peer().listener, fenced)) {
        auto& told = response.brokers.emplace_back();
        told.broker_id = broker.id;
        told.host = protocol::Text(broker.host);
        told.port = broker.port;
        if (broker.rack) told.rack = protocol::Text(*broker.rack);
        told.is_fenced = broker.fenced;
    }
    if (controller) {
        // Controllers do not forward requests, so clients need the active one.
        const auto quorum = co_await call.shell.node.describe_quorum(call.shard(), true);
        const NodeId leader = quorum.topics.front().partitions.front().leader_id;
        const bool is_listed =
            std::ranges::any_of(response.brokers, [leader](const auto& each) { return each.broker_id == leader; });
        response.controller_id = is_listed ? leader : no_node;
    }
    if (request.include_cluster_authorized_operations)
        response.cluster_authorized_operations = authorized_operations(call, ResourceType::cluster, cluster_resource);
    co_return response;
}

}  // namespace moldau::api
