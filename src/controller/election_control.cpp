// Elections that an administrator asks for (ElectLeaders).

#include <moldau/controller/controller.h>

#include "api_error.h"
#include "broker_sessions.h"
#include "leadership.h"
#include "partition_change.h"

namespace moldau::controller {
namespace {

using protocol::ElectLeadersRequest;
using protocol::ElectLeadersResponse;
using protocol::ErrorCode;

constexpr std::int8_t preferred_election = 0;
constexpr std::int8_t unclean_election = 1;

ApiError elect(const metadata::Image& image, const metadata::ConfigView& config, const metadata::Topic& topic,
               PartitionIndex index, std::int8_t type, const std::set<NodeId>& moved, Records& records) {
    if (type != preferred_election && type != unclean_election)
        return {ErrorCode::invalid_request, fmt::format("Unknown election type {}", type)};
    const metadata::Partition& partition = *topic.partitions.find(index);
    const NodeId preferred = preferred_leader(image, partition.replicas);
    if (type == preferred_election) {
        if (partition.leader == preferred)
            return {ErrorCode::election_not_needed, "The preferred replica is the leader already."};
        auto change =
            change_partition(image, topic.id, index, partition, rules_for(Election::preferred, image, config, topic));
        if (!change)
            return {ErrorCode::preferred_leader_not_available,
                    fmt::format("The preferred replica, broker {}, is offline or not in sync.", preferred)};
        if (moved.contains(preferred) && partition.leader != no_node)
            return {ErrorCode::preferred_leader_not_available,
                    fmt::format("Clients may not reach the preferred replica, broker {}, by its name yet. Repeat this "
                                "after moldau.address.cache.ms.",
                                preferred)};
        records.push_back(*std::move(change));
        return {};
    }
    if (partition.leader != no_node) return {ErrorCode::election_not_needed, "The partition has a leader already."};
    auto change =
        change_partition(image, topic.id, index, partition, rules_for(Election::unclean, image, config, topic));
    if (!change) return {ErrorCode::eligible_leaders_not_available, "All replicas are offline."};
    records.push_back(*std::move(change));
    return {};
}

void tell(ElectLeadersResponse::ReplicaElectionResult& result, PartitionIndex index, const ApiError& error) {
    auto& told = result.partition_result.emplace_back();
    told.partition_id = index;
    told.error_code = error.code;
    told.error_message = error_text(error);
}

}  // namespace

Steps Controller::decide(const ElectLeadersRequest& request, ElectLeadersResponse& response, Context) {
    const Frozen frozen(*this);
    const std::set<NodeId> moved = sessions_->moved_brokers();
    Records records;
    if (request.election_type != preferred_election && request.election_type != unclean_election)
        response.error_code = ErrorCode::invalid_request;
    auto& results = response.replica_election_results;
    if (!request.topic_partitions) {
        for (const auto& [name, topic] : frozen.image.topics_by_name) {
            auto& result = results.emplace_back();
            result.topic = protocol::Text(name);
            for (const auto& [index, partition] : topic->partitions) {
                const ApiError error =
                    elect(frozen.image, frozen.config, *topic, index, request.election_type, moved, records);
                if (error.code != ErrorCode::election_not_needed) tell(result, index, error);
                co_yield std::exchange(records, {});
                co_yield Effort{};
            }
        }
        co_return;
    }
    for (const auto& wanted : *request.topic_partitions) {
        auto& result = results.emplace_back();
        result.topic = wanted.topic.owned();
        const metadata::TopicPtr topic = frozen.image.find_topic(wanted.topic.view());
        for (const PartitionIndex index : wanted.partitions) {
            if (topic == nullptr || topic->partitions.find(index) == nullptr) {
                tell(result, index,
                     {ErrorCode::unknown_topic_or_partition,
                      fmt::format("there is no partition {} of a topic '{}'", index, wanted.topic)});
            } else {
                tell(result, index,
                     elect(frozen.image, frozen.config, *topic, index, request.election_type, moved, records));
            }
            co_yield std::exchange(records, {});
            co_yield Effort{};
        }
    }
}

}  // namespace moldau::controller
