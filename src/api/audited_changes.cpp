#include "audited_changes.h"

#include <fmt/ranges.h>

#include <moldau/api/security.h>

namespace moldau::api {
namespace {

using protocol::ErrorCode;

/// Records the partitions of one topic that have no error, in as many events as their numbers need.
template <class Partitions, class Member>
void audit_partitions(const Call& call, std::string_view topic, const Partitions& partitions, Member index,
                      std::string_view change) {
    constexpr std::size_t partitions_per_event = 200;
    std::vector<std::int32_t> done;
    for (const auto& each : partitions)
        if (each.error_code == ErrorCode::none) done.push_back(index(each).value());
    for (std::size_t first = 0; first < done.size(); first += partitions_per_event) {
        const auto part = std::span(done).subspan(first, std::min(partitions_per_event, done.size() - first));
        audit_change(call, "Topic", topic, fmt::format("{}: partitions {}", change, fmt::join(part, ", ")));
    }
}

constexpr auto partition_index = [](const auto& each) { return each.partition_index; };

}  // namespace

void audit_change(const Call& call, std::string_view resource_type, std::string_view resource,
                  std::string_view change) {
    call.shell.security->audit.record(
        call.shard(), call.peer(),
        {.type = "change", .result = "done", .resource_type = resource_type, .resource = resource, .reason = change});
}

void audit_changes(const Call& call, const protocol::AlterPartitionReassignmentsRequest& /*request*/,
                   const protocol::AlterPartitionReassignmentsResponse& response) {
    for (const auto& topic : response.responses)
        audit_partitions(call, topic.name, topic.partitions, partition_index, "moves begun or cancelled");
}

void audit_changes(const Call& call, const protocol::AlterReplicaLogDirsRequest& /*request*/,
                   const protocol::AlterReplicaLogDirsResponse& response) {
    for (const auto& topic : response.results)
        audit_partitions(call, topic.topic_name, topic.partitions, partition_index, "log directory changed");
}

void audit_changes(const Call& call, const protocol::AlterShareGroupOffsetsRequest& request,
                   const protocol::AlterShareGroupOffsetsResponse& response) {
    if (response.error_code != ErrorCode::none) return;
    for (const auto& topic : response.responses)
        audit_partitions(call, topic.topic_name, topic.partitions, partition_index,
                         fmt::format("offsets of share group {} set", request.group_id));
}

void audit_changes(const Call& call, const protocol::DeleteGroupsRequest& /*request*/,
                   const protocol::DeleteGroupsResponse& response) {
    for (const auto& group : response.results)
        if (group.error_code == ErrorCode::none) audit_change(call, "Group", group.group_id, "group deleted");
}

void audit_changes(const Call& call, const protocol::DeleteShareGroupOffsetsRequest& request,
                   const protocol::DeleteShareGroupOffsetsResponse& response) {
    if (response.error_code != ErrorCode::none) return;
    for (const auto& topic : response.responses)
        if (topic.error_code == ErrorCode::none)
            audit_change(call, "Topic", topic.topic_name,
                         fmt::format("offsets of share group {} deleted", request.group_id));
}

void audit_changes(const Call& call, const protocol::ElectLeadersRequest& request,
                   const protocol::ElectLeadersResponse& response) {
    for (const auto& topic : response.replica_election_results)
        audit_partitions(
            call, topic.topic, topic.partition_result, [](const auto& each) { return each.partition_id; },
            request.election_type == 0 ? "preferred leaders elected" : "unclean leaders elected");
}

void audit_changes(const Call& call, const protocol::OffsetDeleteRequest& request,
                   const protocol::OffsetDeleteResponse& response) {
    for (const auto& topic : response.topics)
        audit_partitions(call, topic.name, topic.partitions, partition_index,
                         fmt::format("offsets of group {} deleted", request.group_id));
}

void audit_changes(const Call& call, const protocol::UnregisterBrokerRequest& request,
                   const protocol::UnregisterBrokerResponse& response) {
    if (response.error_code == ErrorCode::none)
        audit_change(call, "Broker", fmt::to_string(request.broker_id), "broker unregistered");
}

void audit_changes(const Call& call, const protocol::UnregisterControllerRequest& request,
                   const protocol::UnregisterControllerResponse& response) {
    if (response.error_code == ErrorCode::none)
        audit_change(call, "Controller", fmt::to_string(request.controller_id), "controller unregistered");
}

void audit_changes(const Call& call, const protocol::UpdateFeaturesRequest& request,
                   const protocol::UpdateFeaturesResponse& response) {
    if (request.validate_only || response.error_code != ErrorCode::none) return;
    for (const auto& update : request.feature_updates)
        audit_change(call, "Feature", update.feature, fmt::format("level set to {}", update.max_version_level));
}

}  // namespace moldau::api
