#include <moldau/client/admin/move_requests.h>
#include <moldau/protocol/messages/alter_partition_reassignments.h>
#include <moldau/protocol/messages/elect_leaders.h>

namespace moldau::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {

/// The controller limits the records of one request, and other requests wait meanwhile.
constexpr std::size_t partitions_per_request = 1000;

void add_refusal(PartitionRefusals& refusals, const TopicPartition& name, ErrorCode error,
                 const std::optional<protocol::Text>& message, Advisor advisor) {
    if (error != ErrorCode::none) refusals[name] = {error, failure_of(error, to_text(name), message, advisor)};
}

}  // namespace

Task<Outcome<PartitionRefusals>> change_moves(Session& session, const Moves& moves, MoveChange change) {
    PartitionRefusals refusals;
    for (auto next = moves.begin(); next != moves.end();) {
        protocol::AlterPartitionReassignmentsRequest request;
        request.allow_replication_factor_change = change != MoveChange::start_with_same_factor;
        CallOptions options;
        options.min_version = request.allow_replication_factor_change ? 0 : 1;
        for (std::size_t count = 0; next != moves.end() && count < partitions_per_request; ++next, ++count) {
            const auto& [name, move] = *next;
            auto& partition = topic_entry(request.topics, name.topic).partitions.emplace_back();
            partition.partition_index = PartitionIndex(name.partition);
            if (change != MoveChange::cancel) partition.replicas = move.to;
        }
        CLI_CO_TRY(answer, co_await session.ask(request, "the moves", options));
        for (const auto& topic : answer->responses)
            for (const auto& each : topic.partitions)
                add_refusal(refusals, {topic.name.str(), each.partition_index.value()}, each.error_code,
                            each.error_message, session.advisor());
    }
    co_return refusals;
}

Task<Outcome<PartitionRefusals>> elect_leaders(Session& session, const TopicPartitionSet& partitions,
                                               Election election) {
    PartitionRefusals refusals;
    for (auto next = partitions.begin(); next != partitions.end();) {
        protocol::ElectLeadersRequest request;
        request.election_type = static_cast<std::int8_t>(election);
        auto& topics = request.topic_partitions.emplace();
        for (std::size_t count = 0; next != partitions.end() && count < partitions_per_request; ++next, ++count)
            topic_entry(topics, next->topic).partitions.emplace_back(next->partition);
        CLI_CO_TRY(answer, co_await session.ask(request, "the election", {.min_version = 1}));
        for (const auto& topic : answer->replica_election_results)
            for (const auto& each : topic.partition_result)
                add_refusal(refusals, {topic.topic.str(), each.partition_id.value()}, each.error_code,
                            each.error_message, session.advisor());
    }
    co_return refusals;
}

}  // namespace moldau::client
