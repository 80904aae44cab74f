#include "log/handover.h"

#include <algorithm>

namespace moldau::remote {

using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr runtime::Duration handover_timeout = std::chrono::seconds(10);

Result<> check_controller_error(ErrorCode error) {
    if (error == ErrorCode::none || error == ErrorCode::election_not_needed) return {};
    return fail(Errc::io, fmt::format("the controller responds {}", error));
}

Task<Result<>> reorder_replicas(runtime::Shard& home, node::Node& node, std::string topic, PartitionIndex index,
                                std::vector<NodeId> replicas) {
    protocol::AlterPartitionReassignmentsRequest request;
    request.topics.emplace_back().name = topic;
    request.topics.back().partitions.push_back({index, std::move(replicas)});
    MOLDAU_CO_TRY(response, co_await node.controller().ask(home, request, handover_timeout));
    const bool has_result = !response.responses.empty() && !response.responses.front().partitions.empty();
    co_return check_controller_error(has_result ? response.responses.front().partitions.front().error_code
                                                : response.error_code);
}

Task<Result<>> elect_preferred(runtime::Shard& home, node::Node& node, std::string topic, PartitionIndex index) {
    protocol::ElectLeadersRequest request;
    request.topic_partitions.emplace().push_back({protocol::Text(topic), {index}});
    MOLDAU_CO_TRY(response, co_await node.controller().ask(home, request, handover_timeout));
    const auto& results = response.replica_election_results;
    const bool has_result = !results.empty() && !results.front().partition_result.empty();
    co_return check_controller_error(has_result ? results.front().partition_result.front().error_code
                                                : response.error_code);
}

}  // namespace

Task<Result<NodeId>> hand_over(runtime::Shard& home, node::Node& node, tiering::PartitionKey key) {
    const NodeId self = node.options().id;
    const metadata::TopicPtr topic = node.view(home).image->find_topic(key.first);
    const metadata::Partition* partition = topic ? topic->partitions.find(key.second) : nullptr;
    if (partition == nullptr || partition->leader != self || node.lacks_lease(home))
        co_return fail(Errc::would_block, "this broker may not be the leader any more");
    if (!partition->adding_replicas.empty() || !partition->removing_replicas.empty())
        co_return fail(Errc::would_block, "the partition is being moved");
    std::vector<NodeId> replicas = partition->replicas;
    std::erase(replicas, self);
    const auto successor = std::ranges::find_first_of(replicas, partition->isr);
    if (successor == replicas.end()) co_return fail(Errc::would_block, "no other replica is in sync");
    std::iter_swap(replicas.begin(), successor);
    replicas.push_back(self);
    Result<> done = co_await reorder_replicas(home, node, topic->name, key.second, replicas);
    if (done) done = co_await elect_preferred(home, node, topic->name, key.second);
    if (!done) co_return std::unexpected(done.error());
    co_return replicas.front();
}

}  // namespace moldau::remote
