// Envelope: a broker forwards a client's request to the controller, with the client's principal and address (KIP-590).

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include <fmt/ranges.h>

#include <moldau/net/request_header.h>
#include <moldau/protocol/messages/describe_quorum.h>
#include <moldau/protocol/messages/envelope.h>
#include <moldau/protocol/reader.h>
#include <moldau/protocol/records/default_principal_data.h>
#include <moldau/security/oauth.h>

#include "handlers.h"
#include "registry.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;

constexpr std::size_t response_size_bytes = 4;  ///< before a response's header

/// Reads what Apache Kafka's DefaultKafkaPrincipalBuilder writes, and the groups that Moldau adds.
std::optional<protocol::DefaultPrincipalData> read_principal(ByteView bytes, std::vector<std::string>& groups) {
    protocol::Reader reader(bytes);
    const auto version = reader.integer<std::int16_t>();
    auto principal = protocol::DefaultPrincipalData::decode(reader, 0);
    const bool has_groups = version == net::principal_with_groups_version;
    while (has_groups && reader.ok() && reader.remaining() > 0 && groups.size() <= security::max_groups)
        groups.emplace_back(text_of(reader.bytes(reader.integer<std::uint16_t>())));
    if (!reader.ok() || (version != 0 && !has_groups) || groups.size() > security::max_groups) return std::nullopt;
    return principal;
}

/// Returns null unless brokers forward it.
const ServedApi* find_forwardable(std::int16_t key) {
    constexpr std::string_view names[] = {"AddRaftVoter",
                                          "AllocateProducerIds",
                                          "AlterClientQuotas",
                                          "AlterConfigs",
                                          "AlterPartitionReassignments",
                                          "AlterUserScramCredentials",
                                          "CreateAcls",
                                          "CreateDelegationToken",
                                          "CreatePartitions",
                                          "CreateTopics",
                                          "DeleteAcls",
                                          "DeleteTopics",
                                          "DescribeQuorum",
                                          "ElectLeaders",
                                          "ExpireDelegationToken",
                                          "IncrementalAlterConfigs",
                                          "ListPartitionReassignments",
                                          "RemoveRaftVoter",
                                          "RenewDelegationToken",
                                          "UnregisterBroker",
                                          "UnregisterController",
                                          "UpdateFeatures"};
    return std::ranges::count(names, protocol::find_api(key)->name) > 0 ? find_served(key, true) : nullptr;
}

bool is_not_controller(std::int16_t api_key, const net::Response& response) {
    const auto error = static_cast<ErrorCode>(response.error_code);
    return error == ErrorCode::not_controller ||
           (api_key == protocol::DescribeQuorumRequest::api_key && error == ErrorCode::not_leader_or_follower);
}

Bytes joined(const net::Response& response) {
    Bytes bytes;
    for (const auto& piece : response.pieces) {
        const Bytes& part = std::get<Bytes>(piece);  // only Fetch sends files
        bytes.insert(bytes.end(), part.begin(), part.end());
    }
    return bytes;
}

protocol::EnvelopeResponse failed(ErrorCode error) {
    protocol::EnvelopeResponse response;
    response.error_code = error;
    return response;
}

}  // namespace

Answer<protocol::EnvelopeResponse> envelope(Call& call, protocol::EnvelopeRequest& request) {
    if (!call.allows(Operation::cluster_action, ResourceType::cluster, cluster_resource))
        co_return failed(ErrorCode::cluster_authorization_failed);
    net::Peer client;
    const auto principal =
        request.request_principal ? read_principal(*request.request_principal, client.groups) : std::nullopt;
    if (!principal) co_return failed(ErrorCode::principal_deserialization_failure);
    const auto address = IpAddress::from_bytes(request.client_host_address);
    if (!address) co_return failed(ErrorCode::invalid_request);

    net::Request forwarded;
    forwarded.frame = Buffer(request.request_data.view());
    // The broker then has its client ask for the versions again.
    if (!net::parse_request_header(forwarded)) co_return failed(ErrorCode::unsupported_version);
    const std::int16_t api_key = forwarded.api_key;
    const ServedApi* api = find_forwardable(api_key);
    if (api == nullptr) co_return failed(ErrorCode::invalid_request);
    if (forwarded.api_version < api->min_version || forwarded.api_version > api->max_version)
        co_return failed(ErrorCode::unsupported_version);
    // In the envelope's own error code, which makes the broker look for the new controller.
    if (!call.shell.node.controller().is_here()) co_return failed(ErrorCode::not_controller);
    // Clients do not retry after a denial, so they must not get one for ACLs that are still being loaded.
    if (call.shell.security->settings.acls.is_enforced && call.image().metadata_version() == 0)
        co_return failed(ErrorCode::not_controller);

    client.listener = call.peer().listener;
    client.address.host = address->to_string();
    client.principal = fmt::format("{}:{}", principal->type, principal->name);
    client.has_token_login = principal->token_authenticated;
    client.is_forwarded = true;
    client.api_key = api_key;
    client.id = call.peer().id;
    client.shard = call.peer().shard;
    forwarded.peer = &client;
    forwarded.budget = std::move(call.request.budget);
    const net::Response answer =
        co_await runtime::async<net::Response>([&call, api, &forwarded](runtime::Handler<net::Response> done) {
            api->serve(call.shell, std::move(forwarded), std::move(done));
        });
    if (is_not_controller(api_key, answer)) co_return failed(ErrorCode::not_controller);
    if (answer.close) co_return failed(ErrorCode::unsupported_version);  // it could not be read
    protocol::EnvelopeResponse response;
    const Bytes bytes = joined(answer);
    response.response_data = protocol::Blob(Bytes(bytes.begin() + response_size_bytes, bytes.end()));
    co_return response;
}

}  // namespace moldau::api
