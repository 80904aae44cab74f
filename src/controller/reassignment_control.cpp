// Reassignments that an administrator starts, cancels and lists.

#include <moldau/base/plural.h>
#include <moldau/controller/controller.h>

#include "api_error.h"
#include "assignment.h"
#include "leadership.h"
#include "partition_change.h"
#include "reassignment.h"
#include "replicas.h"
#include "rule_check.h"

namespace moldau::controller {
namespace {

using metadata::Partition;
using protocol::AlterPartitionReassignmentsRequest;
using protocol::AlterPartitionReassignmentsResponse;
using protocol::ErrorCode;
using protocol::ListPartitionReassignmentsRequest;
using protocol::ListPartitionReassignmentsResponse;

struct Reassignments {
    metadata::ImageBuilder& state;
    const metadata::ConfigView& config;
    const AlterPartitionReassignmentsRequest& request;
    const metadata::TopicRules topic_rules{state.image()};

    ApiError alter(std::string_view topic_name, const AlterPartitionReassignmentsRequest::ReassignablePartition& wanted,
                   Records& records) const {
        const metadata::Image& image = state.image();
        const metadata::TopicPtr topic = image.find_topic(topic_name);
        const Partition* partition = topic == nullptr ? nullptr : topic->partitions.find(wanted.partition_index);
        if (partition == nullptr) {
            return {ErrorCode::unknown_topic_or_partition,
                    fmt::format("There is no partition {} of a topic '{}'.", wanted.partition_index, topic_name)};
        }
        Partition target = *partition;
        // As in Kafka, only the return to the original replicas may elect one that is not in sync.
        const ElectionRules rules =
            wanted.replicas ? rules_for(Election::clean, image, config, *topic) : rules_of(image, config, *topic);
        ApiError error = wanted.replicas ? begin(topic_name, target, *wanted.replicas) : cancel(target, rules.election);
        if (error.is_error()) return error;
        if (auto record = change_partition(image, topic->id, wanted.partition_index, std::move(target), rules))
            add_change(*std::move(record), state, records);
        return {};
    }

 private:
    ApiError begin(std::string_view topic, Partition& partition, const std::vector<NodeId>& replicas) const {
        if (auto error = check_assignment(state.image(), replicas, std::nullopt); error.is_error()) return error;
        const std::size_t factor = without(partition.replicas, partition.removing_replicas).size();
        if (!request.allow_replication_factor_change && replicas.size() != factor) {
            return {ErrorCode::invalid_replication_factor,
                    fmt::format("The replication factor would change from {} to {}, which the request does not allow.",
                                factor, replicas.size())};
        }
        if (replicas.size() != factor)
            if (auto error = check_rules(topic_rules, {.name = topic, .replicas = {replicas.size()}}); error.is_error())
                return error;
        const std::vector<NodeId> original = without(partition.replicas, partition.adding_replicas);
        if (replicas.size() < std::min(factor, original.size()))
            if (auto error = check_min_in_sync_is_left(topic, replicas.size()); error.is_error()) return error;
        begin_reassignment(state.image(), partition, replicas);
        keep_original_order(state.image(), partition, original);
        return {};
    }

    ApiError check_min_in_sync_is_left(std::string_view topic, std::size_t replicas) const {
        const auto wanted = metadata::parse_integer(*config.topic_value(std::string(topic), "min.insync.replicas"));
        if (std::cmp_greater_equal(replicas, wanted)) return {};
        return {ErrorCode::invalid_replication_factor,
                fmt::format("The partition would keep {0}, but min.insync.replicas is {1}. To accept that, first run "
                            "'moldau topic alter {2} --add min.insync.replicas={3}'.",
                            counted(replicas, "replica"), wanted, topic, replicas)};
    }

    ApiError cancel(Partition& partition, Election election) const {
        if (!is_reassigning(partition)) return {ErrorCode::no_reassignment_in_progress, std::nullopt};
        if (revert_reassignment(state.image(), partition) || election == Election::unclean) return {};
        return {
            ErrorCode::invalid_replica_assignment,
            "None of the original replicas is in sync. Returning to them would lose records, which the topic allows "
            "only with unclean.leader.election.enable=true."};
    }
};

std::vector<PartitionIndex> moving_indexes_of(const metadata::Topic& topic) {
    std::vector<PartitionIndex> indexes;
    for (const auto& [index, partition] : topic.partitions.matching(metadata::PartitionMarks::moving()))
        indexes.push_back(index);
    return indexes;
}

void add_reassignments(const metadata::Topic& topic, const std::vector<PartitionIndex>& indexes,
                       ListPartitionReassignmentsResponse& response) {
    ListPartitionReassignmentsResponse::OngoingTopicReassignment ongoing;
    ongoing.name = topic.name;
    for (const PartitionIndex index : indexes) {
        const Partition* partition = topic.partitions.find(index);
        if (partition == nullptr || !is_reassigning(*partition)) continue;
        ongoing.partitions.push_back({.partition_index = index,
                                      .replicas = partition->replicas,
                                      .adding_replicas = partition->adding_replicas,
                                      .removing_replicas = partition->removing_replicas});
    }
    if (!ongoing.partitions.empty()) response.topics.push_back(std::move(ongoing));
}

}  // namespace

Steps Controller::decide(const AlterPartitionReassignmentsRequest& request,
                         AlterPartitionReassignmentsResponse& response, Context) {
    const Frozen frozen(*this);
    response.error_message.reset();
    response.allow_replication_factor_change = request.allow_replication_factor_change;
    metadata::ImageBuilder state(frozen.image);
    const Reassignments reassignments{state, frozen.config, request};
    for (const AlterPartitionReassignmentsRequest::ReassignableTopic& topic : request.topics) {
        auto& result = response.responses.emplace_back();
        result.name = topic.name.owned();
        for (const AlterPartitionReassignmentsRequest::ReassignablePartition& partition : topic.partitions) {
            Records records;
            const ApiError error = reassignments.alter(topic.name, partition, records);
            result.partitions.push_back({.partition_index = partition.partition_index,
                                         .error_code = error.code,
                                         .error_message = error_text(error)});
            co_yield std::move(records);
            co_yield change_effort;
        }
    }
}

Steps Controller::decide(const ListPartitionReassignmentsRequest& request, ListPartitionReassignmentsResponse& response,
                         Context) {
    const Frozen frozen(*this);
    response.error_message.reset();
    if (!request.topics) {
        for (const auto& [name, topic] : frozen.image.topics_by_name) {
            const std::vector<PartitionIndex> moving = moving_indexes_of(*topic);
            add_reassignments(*topic, moving, response);
            co_yield Effort{1 + moving.size()};
        }
        co_return;
    }
    for (const auto& wanted : *request.topics) {
        const metadata::TopicPtr topic = frozen.image.find_topic(wanted.name.view());
        if (topic != nullptr) add_reassignments(*topic, wanted.partition_indexes, response);
        co_yield Effort{1 + wanted.partition_indexes.size() / 10};
    }
}

}  // namespace moldau::controller
