#include <cmath>
#include <map>
#include <set>

#include <moldau/base/text.h>
#include <moldau/node/group_lags.h>
#include <moldau/protocol/messages/describe_clients.h>
#include <moldau/protocol/messages/describe_standing.h>
#include <moldau/runtime/by_shard.h>

#include "api_entry.h"
#include "handlers.h"
#include "handlers/groups/group_call.h"
#include "security/quotas.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using protocol::Text;

constexpr std::size_t max_inspected_groups = 1000;
constexpr runtime::Chore listing_clients{"DescribeClients", std::chrono::microseconds(1)};
constexpr runtime::Chore checking_logs{"DescribeStanding", std::chrono::microseconds(20)};
/// As the default of message.timestamp.after.max.ms.
constexpr std::int64_t tolerated_lead_ms = 3'600'000;

/// Like DescribeLogDirs it needs Describe on the cluster, and names any topic.
Answer<protocol::DescribeClientsResponse> describe_clients(Call& call, protocol::DescribeClientsRequest& /*request*/) {
    protocol::DescribeClientsResponse response;
    if (!call.allows(Operation::describe, ResourceType::cluster, cluster_resource)) {
        response.error_code = ErrorCode::cluster_authorization_failed;
        co_return response;
    }
    const std::vector<net::ConnectionReport> connections = co_await call.shell.node.describe_clients(call.shard());
    std::map<std::array<std::string_view, 5>, std::vector<const net::ConnectionReport*>> by_client;
    for (const net::ConnectionReport& each : connections) {
        by_client[{each.principal, each.host, each.activity.client_id(), each.software_name, each.software_version}]
            .push_back(&each);
        if (call.shard().charge(listing_clients)) co_await runtime::next_slice(call.shard());
    }
    const runtime::TimePoint now = call.shard().now();
    for (const auto& [key, own] : by_client) {
        protocol::DescribeClientsResponse::ConnectedClient client;
        std::set<TopicId> written;
        std::set<TopicId> read;
        for (const net::ConnectionReport* each : own) {
            client.write_rate += static_cast<std::int64_t>(std::ceil(each->activity.write_rate(now)));
            client.read_rate += static_cast<std::int64_t>(std::ceil(each->activity.read_rate(now)));
            client.is_throttled |= each->is_throttled;
            for (const auto& [id, use] : each->activity.topics()) {
                const metadata::TopicPtr topic = call.image().find_topic(id);
                if (topic && use.is_written && written.insert(id).second)
                    client.written_topics.emplace_back(topic->name);
                if (topic && use.is_read && read.insert(id).second) client.read_topics.emplace_back(topic->name);
            }
            if (call.shard().charge(listing_clients, 1 + each->activity.topics().size()))
                co_await runtime::next_slice(call.shard());
        }
        client.principal = Text(own.front()->principal);
        client.host = Text(own.front()->host);
        client.client_id = Text(own.front()->activity.client_id());
        client.software_name = Text(own.front()->software_name);
        client.software_version = Text(own.front()->software_version);
        client.connections = static_cast<std::int32_t>(own.size());
        response.clients.push_back(std::move(client));
    }
    co_return response;
}

/// Returns the group without the topics that the client may not describe.
runtime::Task<std::expected<coordinator::GroupStatus, ErrorCode>> read_visible_status(Call& call, std::string_view id) {
    using Status = std::expected<coordinator::GroupStatus, ErrorCode>;
    if (!call.allows(Operation::describe, ResourceType::group, id))
        co_return std::unexpected(ErrorCode::group_authorization_failed);
    const auto driver = find_coordinator_of(call, id);
    if (!driver) co_return std::unexpected(ErrorCode::not_coordinator);
    const std::shared_ptr<const metadata::Image> image = call.shell.node.view(call.shard()).image;
    Status status = co_await runtime::call_on(call.shard(), driver->shard(), [&]() -> Status {
        const coordinator::GroupMachine* machine = driver->active_machine();
        if (machine == nullptr) return std::unexpected(ErrorCode::coordinator_load_in_progress);
        std::vector<coordinator::GroupStatus> found = machine->statuses(id, 1, image.get());
        if (found.empty() || found.front().id != id) return std::unexpected(ErrorCode::group_id_not_found);
        return std::move(found.front());
    });
    const Authorizer::Filter is_visible =
        call.shell.authorizer.filter(call.peer(), Operation::describe, ResourceType::topic);
    if (!status || !is_visible) co_return status;
    for (auto* positions : {&status->offsets, &status->uncommitted})
        std::erase_if(*positions, [&is_visible](const auto& each) { return !is_visible(each.topic); });
    co_return status;
}

/// Needs the rights of OffsetFetch. A producer's id also needs Read on the topic, or Describe on the cluster.
Answer<protocol::DescribeLagResponse> describe_lag(Call& call, protocol::DescribeLagRequest& request) {
    protocol::DescribeLagResponse response;
    if (request.group_ids.size() > max_inspected_groups) {
        response.error_code = ErrorCode::invalid_request;
        co_return response;
    }
    std::vector<coordinator::GroupStatus> groups;
    for (const std::string_view id : std::set<std::string_view>(request.group_ids.begin(), request.group_ids.end())) {
        auto status = co_await read_visible_status(call, id);
        if (status) {
            groups.push_back(std::move(*status));
        } else {
            response.groups.emplace_back().group_id = Text::borrow(id);
            response.groups.back().error_code = status.error();
        }
        co_await runtime::yield(call.shard());
    }
    std::vector<const coordinator::GroupStatus*> inspected;
    inspected.reserve(groups.size());
    for (const coordinator::GroupStatus& group : groups) inspected.push_back(&group);
    std::vector<node::GroupLag> lags =
        co_await node::inspect_groups(call.shell.node, call.shard(), std::move(inspected));
    // Leaders know a member only by its address and client id, which another tenant may share.
    const auto is_foreign_quota = [&call](const auto& cause) {
        return cause.kind == "quota" && !has_any_quota(call.image(), call.peer().principal, cause.client_id.view()) &&
               !call.allows_quietly(Operation::describe, ResourceType::cluster, cluster_resource);
    };
    for (node::GroupLag& lag : lags) {
        std::erase_if(lag.causes, is_foreign_quota);
        for (auto& cause : lag.causes)
            if (cause.producer_id != no_producer_id &&
                !call.allows_quietly(Operation::read, ResourceType::topic, cause.topic) &&
                !call.allows_quietly(Operation::describe, ResourceType::cluster, cluster_resource))
                cause.producer_id = no_producer_id;
        response.groups.push_back(std::move(lag));
    }
    co_return response;
}

Answer<protocol::DescribePositionsResponse> describe_positions(Call& call,
                                                               protocol::DescribePositionsRequest& request) {
    protocol::DescribePositionsResponse response;
    if (call.allows(Operation::cluster_action, ResourceType::cluster, cluster_resource)) {
        response.findings = co_await node::inspect_positions(call.shell.node, call.shard(), request.positions);
    } else {
        response.error_code = ErrorCode::cluster_authorization_failed;
    }
    co_return response;
}

Answer<protocol::DescribeStandingResponse> describe_standing(Call& call, protocol::DescribeStandingRequest& request) {
    node::Node& node = call.shell.node;
    protocol::DescribeStandingResponse response;
    response.cluster_name =
        Text(std::string(net::Activity::kept_part(trimmed(property_of(node.options().file, "moldau.cluster.name")))));
    response.lacks_controller = node.lacks_controller(call.shard());
    if (!request.include_logs) co_return response;
    if (!call.allows(Operation::describe, ResourceType::cluster, cluster_resource)) {
        response.error_code = ErrorCode::cluster_authorization_failed;
        co_return response;
    }
    using Partitions = std::vector<std::shared_ptr<replication::Partition>>;
    Partitions all;
    for (const auto& [key, partition] : node.view(call.shard()).partitions) all.push_back(partition);
    const auto add_led = [&response,
                          limit = call.shard().clock().wall_time() + tolerated_lead_ms](const Partitions& partitions) {
        for (const auto& partition : partitions) {
            if (!partition->is_open() || !partition->led_epoch()) continue;
            const storage::Log& log = partition->log();
            if (const auto next = log.unread.find_next_to_expire().value_or(std::nullopt);
                next && next->timestamp > limit)
                response.future_segments.push_back(
                    {Text(log.name().topic), log.name().partition, next->timestamp, next->offset});
        }
    };
    co_await runtime::by_shard(
        call.shard(), checking_logs, std::move(all), [](const auto& each) -> runtime::Shard& { return each->shard(); },
        add_led);
    co_return response;
}

}  // namespace

std::vector<ServedApi> observation_apis() {
    return {api<protocol::DescribeClientsRequest, describe_clients>(),
            api<protocol::DescribeLagRequest, describe_lag>(),
            api<protocol::DescribePositionsRequest, describe_positions>(),
            api<protocol::DescribeStandingRequest, describe_standing>()};
}

}  // namespace moldau::api
