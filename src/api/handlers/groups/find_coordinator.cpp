// FindCoordinator: which broker coordinates a group, a transactional id or a share partition. The internal topic that
// they are kept in is created when it is first asked for.

#include <algorithm>
#include <chrono>

#include <moldau/base/log.h>
#include <moldau/base/number.h>
#include <moldau/node/brokers.h>
#include <moldau/protocol/messages/find_coordinator.h>
#include <moldau/share/state.h>

#include "group_call.h"
#include "handlers.h"
#include "internal_topics.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using protocol::FindCoordinatorResponse;
using Coordinator = FindCoordinatorResponse::Coordinator;

constexpr std::int8_t group_type = 0;
constexpr std::int8_t transaction_type = 1;
constexpr std::int8_t share_type = 2;
constexpr std::int16_t first_batched_version = 4;
constexpr std::int16_t first_version_with_types = 1;
constexpr std::int16_t first_version_with_shares = 6;
/// A key may take a byte in the request and takes many in the answer. Clients ask again for what they were not told.
constexpr std::size_t max_answered_keys = 100'000;
/// librdkafka's transactional producer gives up after three quick refusals and then hangs until a connection changes its
/// state. So a request waits this long for an election, and a broker that is cut off ends the connection.
constexpr runtime::Duration election_timeout = std::chrono::seconds(3);
constexpr runtime::Duration election_poll_interval = std::chrono::milliseconds(50);

enum class Obstacle : std::uint8_t { none, no_leader, cut_off };

/// Returns Obstacle::none, because waiting does not help.
Obstacle refuse_key(Coordinator& told, ErrorCode error, protocol::Text message = {}) {
    told.node_id = no_node;
    told.port = -1;
    told.error_code = error;
    told.error_message = std::move(message);
    return Obstacle::none;
}

std::string_view topic_of(std::int8_t type) {
    if (type == share_type) return metadata::share_group_state_topic;
    return type == transaction_type ? metadata::transaction_state_topic : metadata::consumer_offsets_topic;
}

/// Returns the key of a share partition, "group:topicId:partition", in its usual spelling; nullopt if it is none.
std::optional<std::string> normalize_share_key(std::string_view key) {
    const std::size_t last = key.rfind(':');
    const std::size_t first = last == std::string_view::npos ? last : key.substr(0, last).rfind(':');
    if (first == std::string_view::npos || first == 0) return std::nullopt;
    const auto topic = Uuid::parse(key.substr(first + 1, last - first - 1));
    const auto partition = parse_number<std::int32_t>(key.substr(last + 1));
    if (!topic || !partition) return std::nullopt;
    return share::ShareKey{std::string(key.substr(0, first)), *topic, PartitionIndex(*partition)}.to_string();
}

/// `missing_topic`: why the internal topic could not be created, if it was tried.
Obstacle tell_coordinator(const Call& call, std::int8_t type, std::string_view key, std::string_view missing_topic,
                      Coordinator& told) {
    const metadata::Image& image = call.image();
    const metadata::TopicPtr topic = image.find_topic(topic_of(type));
    if (topic == nullptr || topic->partitions.empty())
        return refuse_key(told, ErrorCode::coordinator_not_available, protocol::error_text(missing_topic));
    const auto partitions = static_cast<std::int32_t>(topic->partitions.size());
    const PartitionIndex index = coordinator::partition_of(key, partitions);
    const metadata::Partition* partition = topic->partitions.find(index);
    if (partition != nullptr && call.shell.node.has_lost(call.shard(), topic->id, *partition, index)) {
        refuse_key(told, ErrorCode::coordinator_not_available, "This broker is cut off or stalled; ask another one.");
        return Obstacle::cut_off;
    }
    const auto brokers = node::brokers_at(image, call.peer().listener, node::Fenced::left_out);
    const auto leader = std::ranges::find_if(
        brokers, [&](const auto& broker) { return partition != nullptr && broker.id == partition->leader; });
    if (leader == brokers.end()) {
        refuse_key(told, ErrorCode::coordinator_not_available);
        return Obstacle::no_leader;
    }
    told.node_id = leader->id;
    told.host = protocol::Text(std::string(leader->host));
    told.port = leader->port;
    return Obstacle::none;
}

Obstacle tell(const Call& call, std::int8_t type, std::string_view key, std::string_view missing_topic, Coordinator& told) {
    switch (type) {
        case group_type:
            if (!call.allows(Operation::describe, ResourceType::group, key))
                return refuse_key(told, ErrorCode::group_authorization_failed);
            return tell_coordinator(call, type, key, missing_topic, told);
        case transaction_type:
            if (!call.allows(Operation::describe, ResourceType::transactional_id, key))
                return refuse_key(told, ErrorCode::transactional_id_authorization_failed);
            if (key.empty()) return refuse_key(told, ErrorCode::invalid_request);
            return tell_coordinator(call, type, key, missing_topic, told);
        case share_type:
            if (!call.allows(Operation::cluster_action, ResourceType::cluster, cluster_resource))
                return refuse_key(told, ErrorCode::cluster_authorization_failed);
            if (const auto normal = normalize_share_key(key); normal && call.version() >= first_version_with_shares)
                return tell_coordinator(call, type, *normal, missing_topic, told);
            return refuse_key(told, ErrorCode::invalid_request);
        default:
            return refuse_key(told, ErrorCode::invalid_request, "unknown coordinator type");
    }
}

/// Whether the internal topic is missing, and somebody who may ask has asked.
bool is_wanted(const Call& call, std::int8_t type, const std::vector<std::string_view>& keys) {
    if (type == share_type)
        return call.version() >= first_version_with_shares && call.image().find_topic(topic_of(type)) == nullptr &&
               call.allows_quietly(Operation::cluster_action, ResourceType::cluster, cluster_resource) &&
               std::ranges::any_of(keys, [](std::string_view key) { return normalize_share_key(key).has_value(); });
    if (type != group_type && type != transaction_type) return false;
    const ResourceType resource = type == group_type ? ResourceType::group : ResourceType::transactional_id;
    return call.image().find_topic(topic_of(type)) == nullptr && std::ranges::any_of(keys, [&](std::string_view key) {
               return call.allows_quietly(Operation::describe, resource, key);
           });
}

/// Moves the only result to the fields of the old versions.
void unbatch(FindCoordinatorResponse& response) {
    Coordinator& only = response.coordinators.front();
    response.error_code = only.error_code;
    response.error_message = std::move(only.error_message);
    if (only.error_code == ErrorCode::none) response.error_message = "NONE";
    response.node_id = only.node_id;
    response.host = std::move(only.host);
    response.port = only.port;
    response.coordinators.clear();
}

}  // namespace

Answer<net::Response> find_coordinator(Call& call, protocol::FindCoordinatorRequest& request) {
    FindCoordinatorResponse response;
    const std::int8_t type = call.version() >= first_version_with_types ? request.key_type : group_type;
    const bool batched = call.version() >= first_batched_version;
    std::vector<std::string_view> keys;
    if (batched) {
        keys.assign(request.coordinator_keys.begin(), request.coordinator_keys.end());
    } else {
        keys.emplace_back(request.key);
    }
    std::optional<std::string> missing_topic;
    if (is_wanted(call, type, keys))
        missing_topic = co_await create_internal_topic(call, topic_of(type));
    Obstacle obstacle = Obstacle::none;
    while (true) {
        for (const std::string_view key : keys) {
            if (response.coordinators.size() == max_answered_keys) break;
            auto& told = response.coordinators.emplace_back();
            told.key = protocol::Text::borrow(key);
            obstacle = tell(call, type, key, missing_topic.value_or(""), told);
        }
        if (keys.size() != 1) obstacle = Obstacle::none;  // the other keys must not suffer
        if (obstacle != Obstacle::no_leader || call.shard().now() - call.began_at >= election_timeout) break;
        response.coordinators.clear();
        co_await runtime::sleep_until(call.shard(), call.shard().now() + election_poll_interval);
    }
    if (!batched) unbatch(response);
    net::Response frame = encode_response(call.request, response);
    if (obstacle == Obstacle::cut_off) {
        frame.close = true;
        frame.close_reason = "this broker is cut off or stalled, and the client must ask another one";
    }
    co_return frame;
}

}  // namespace moldau::api
