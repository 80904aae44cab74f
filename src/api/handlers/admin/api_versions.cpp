// ApiVersions: what this listener serves, and the features of node and cluster.

#include <algorithm>
#include <string_view>

#include <moldau/base/text.h>
#include <moldau/protocol/conditional_append.h>
#include <moldau/protocol/lease_feature.h>
#include <moldau/protocol/messages/api_versions.h>
#include <moldau/protocol/messages/describe_mirrors.h>

#include "announced_features.h"
#include "client_telemetry.h"
#include "handlers.h"
#include "registry.h"

namespace moldau::api {
namespace {

constexpr std::int16_t first_own_api_key = protocol::DescribeMirrorsRequest::api_key;
constexpr std::int16_t first_version_with_client_software = 3;
constexpr std::int16_t first_version_with_expected_node = 5;

/// KIP-511: letters, digits, dots and hyphens, the latter two not at either end.
bool is_client_software(std::string_view text) {
    return !text.empty() && is_letter_or_digit(text.front()) && is_letter_or_digit(text.back()) &&
           is_plain_name(text, ".-");
}

/// KIP-1242: a client names the cluster and the node that it expects, both or neither. A broker that is another one
/// sends it back to its bootstrap servers; a controller's listener does not.
protocol::ErrorCode check(const Call& call, const protocol::ApiVersionsRequest& request, bool controller) {
    using protocol::ErrorCode;
    if (call.version() >= first_version_with_client_software &&
        !(is_client_software(request.client_software_name) && is_client_software(request.client_software_version)))
        return ErrorCode::invalid_request;
    if (call.version() < first_version_with_expected_node) return ErrorCode::none;
    if (request.cluster_id.has_value() != (request.node_id != no_node)) return ErrorCode::invalid_request;
    if (!request.cluster_id || controller) return ErrorCode::none;
    const node::Node& node = call.shell.node;
    const bool expected = *request.cluster_id == node.cluster_id() && request.node_id == node.options().id;
    return expected ? ErrorCode::none : ErrorCode::rebootstrap_required;
}

}  // namespace

Answer<protocol::ApiVersionsResponse> api_versions(Call& call, protocol::ApiVersionsRequest& request) {
    net::Peer& peer = *call.request.peer;
    const bool controller = call.shell.node.is_controller_listener(peer.listener);
    if (const auto error = check(call, request, controller); error != protocol::ErrorCode::none) {
        protocol::ApiVersionsResponse refused;
        refused.error_code = error;
        co_return refused;
    }
    peer.client_software_name = request.client_software_name.str();
    peer.client_software_version = request.client_software_version.str();

    protocol::ApiVersionsResponse response;
    const bool is_own_client = peer.client_software_name == protocol::own_software_name;
    for (const ServedApi& api : served_apis())
        if (is_served_on(api, controller) && !is_disabled_telemetry_api(call.shell.telemetry, api.key) &&
            (is_own_client || api.key < first_own_api_key))
            response.api_keys.push_back({api.key, api.advertised_minimum, api.max_version});
    add_features(call.shell.node.view(call.shard()), call.version(), response);
    if (!controller && peer.client_software_name == protocol::registry_software_name)
        response.supported_features.push_back({protocol::Text::borrow(protocol::registry_feature), 1, 1});
    if (!controller && is_own_client && call.image().brokers.size() > 1 && call.shell.node.lacks_lease(call.shard()))
        response.supported_features.push_back({protocol::Text::borrow(protocol::lease_ended_feature), 1, 1});
    co_return response;
}

}  // namespace moldau::api
