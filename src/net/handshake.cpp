#include "handshake.h"

#include <moldau/base/version.h>
#include <moldau/protocol/messages/api_versions.h>
#include <moldau/protocol/messages/describe_cluster.h>
#include <moldau/protocol/messages/describe_configs.h>
#include <moldau/runtime/endpoint_text.h>

namespace moldau::net {

using protocol::ErrorCode;
using runtime::Task;

namespace {

/// Known to every peer that can be in a cluster with this node.
constexpr std::int16_t version_of_api_versions = 3;
constexpr std::int16_t version_with_expected_node = 5;
constexpr std::int16_t version_of_describe_configs = 4;
constexpr std::int16_t version_of_describe_cluster = 1;
constexpr std::int8_t broker_resource_type = 4;
constexpr std::int8_t controller_endpoint_type = 2;

protocol::ApiVersionsRequest api_versions_request() {
    protocol::ApiVersionsRequest request;
    request.client_software_name = "moldau";
    request.client_software_version = protocol::Text::borrow(program_version);
    return request;
}

/// Each check returns true if it confirms the peer, false if it cannot decide, and an error for a wrong peer.
struct IdentityCheck {
    Task<Result<bool>> run() const {
        if (expected.id < NodeId(0)) co_return false;
        // Controllers ignore the expected ids in ApiVersions.
        if (expected.role == NodeRole::broker &&
            serves(protocol::ApiVersionsRequest::api_key, version_with_expected_node))
            co_return co_await check_both_ids();
        Result<bool> node = co_await check_node_id();
        if (!node || !*node || !expected.check_cluster) co_return node;
        co_return co_await check_cluster_id();
    }

    /// KIP-1242.
    Task<Result<bool>> check_both_ids() const {
        protocol::ApiVersionsRequest request = api_versions_request();
        request.cluster_id = protocol::Text(cluster_id);
        request.node_id = expected.id;
        MOLDAU_CO_TRY(reply, co_await client.call(request, version_with_expected_node, deadline));
        if (reply.message.error_code == ErrorCode::rebootstrap_required) co_return wrong_peer("another node");
        co_return reply.message.error_code == ErrorCode::none;
    }

    /// A node of any release rejects a request for the settings of another node.
    Task<Result<bool>> check_node_id() const {
        if (!serves(protocol::DescribeConfigsRequest::api_key, version_of_describe_configs)) co_return false;
        protocol::DescribeConfigsRequest request;
        auto& resource = request.resources.emplace_back();
        resource.resource_type = broker_resource_type;
        resource.resource_name = protocol::Text(fmt::to_string(expected.id.value()));
        resource.configuration_keys.emplace().emplace_back("node.id");
        MOLDAU_CO_TRY(reply, co_await client.call(request, version_of_describe_configs, deadline));
        if (reply.message.results.empty()) co_return false;
        const ErrorCode error = reply.message.results.front().error_code;
        if (error == ErrorCode::invalid_request) co_return wrong_peer("another node");
        co_return error == ErrorCode::none;
    }

    Task<Result<bool>> check_cluster_id() const {
        if (!serves(protocol::DescribeClusterRequest::api_key, version_of_describe_cluster)) co_return false;
        protocol::DescribeClusterRequest request;
        if (expected.role == NodeRole::controller) request.endpoint_type = controller_endpoint_type;
        MOLDAU_CO_TRY(reply, co_await client.call(request, version_of_describe_cluster, deadline));
        if (reply.message.error_code != ErrorCode::none) co_return false;
        if (reply.message.cluster_id.view() != cluster_id) co_return wrong_peer("a node of another cluster");
        co_return true;
    }

    bool serves(std::int16_t api_key, std::int16_t version) const {
        const auto api = served.find(api_key);
        return api != served.end() && api->second.min <= version && version <= api->second.max;
    }

    std::unexpected<Error> wrong_peer(std::string_view peer) const {
        return fail(Errc::io, fmt::format("{} listens at {}", peer, to_text(client.peer())));
    }

    Client& client;
    const ServedVersions& served;
    const RemoteNode& expected;
    const std::string& cluster_id;
    runtime::TimePoint deadline;
};

}  // namespace

Task<Result<Handshake>> shake_hands(Client& client, const RemoteNode& expected, const std::string& cluster_id,
                                    runtime::TimePoint deadline) {
    const protocol::ApiVersionsRequest request = api_versions_request();
    MOLDAU_CO_TRY(reply, co_await client.call(request, version_of_api_versions, deadline));
    if (reply.message.error_code != ErrorCode::none)
        co_return fail(Errc::unsupported,
                       fmt::format("{} rejects ApiVersions: {}", to_text(expected.endpoint), reply.message.error_code));
    Handshake handshake;
    for (const auto& api : reply.message.api_keys) handshake.served[api.api_key] = {api.min_version, api.max_version};
    const IdentityCheck check{client, handshake.served, expected, cluster_id, deadline};
    MOLDAU_CO_TRY(verified, co_await check.run());
    handshake.is_verified = verified;
    co_return handshake;
}

}  // namespace moldau::net
