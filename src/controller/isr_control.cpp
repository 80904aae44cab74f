// Changes of the in-sync replicas, which a partition's leader proposes (AlterPartition).

#include <algorithm>

#include <moldau/controller/controller.h>

#include "cluster_control.h"
#include "leadership.h"
#include "partition_change.h"
#include "replicas.h"

namespace moldau::controller {
namespace {

using metadata::LeaderRecoveryState;
using metadata::Partition;
using protocol::ErrorCode;
using Request = protocol::AlterPartitionRequest;
using Response = protocol::AlterPartitionResponse;

std::vector<Request::BrokerState> proposed_isr(const Request::PartitionData& proposal) {
    if (!proposal.new_isr_with_epochs.empty()) return proposal.new_isr_with_epochs;
    std::vector<Request::BrokerState> isr;  // version 2 names no broker epochs
    for (const NodeId node : proposal.new_isr) isr.push_back({.broker_id = node, .broker_epoch = no_broker_epoch});
    return isr;
}

ErrorCode check_epochs(const Partition& partition, NodeId sender, const Request::PartitionData& proposal) {
    // The sender has seen changes that are missing here, so another controller must be active.
    if (proposal.leader_epoch > partition.leader_epoch || proposal.partition_epoch > partition.partition_epoch)
        return ErrorCode::not_controller;
    if (proposal.leader_epoch < partition.leader_epoch) return ErrorCode::fenced_leader_epoch;
    if (sender != partition.leader) return ErrorCode::invalid_request;
    if (proposal.partition_epoch < partition.partition_epoch) return ErrorCode::invalid_update_version;
    return ErrorCode::none;
}

bool is_valid_isr(const Partition& partition, std::vector<NodeId> isr) {
    if (!contains(isr, partition.leader) || !contains_all(partition.replicas, isr)) return false;
    std::ranges::sort(isr);
    return std::ranges::adjacent_find(isr) == isr.end();
}

/// After an unclean election the leader recovers. Until it says that it has, it stays alone in sync.
bool is_valid_recovery(const Partition& partition, std::int8_t proposed, std::size_t isr_size) {
    if (proposed == static_cast<std::int8_t>(LeaderRecoveryState::recovered)) return true;
    return proposed == static_cast<std::int8_t>(LeaderRecoveryState::recovering) && isr_size == 1 &&
           partition.leader_recovery_state == LeaderRecoveryState::recovering;
}

/// A replica that was restarted since the leader heard of it may lack records.
bool is_eligible(const metadata::Image& image, const Request::BrokerState& replica) {
    const metadata::BrokerRegistration* broker = image.find_broker(replica.broker_id);
    return broker != nullptr && broker->active() &&
           (replica.broker_epoch == no_broker_epoch || replica.broker_epoch == broker->epoch);
}

/// Decides on the partitions of one request in turn, each on the result of those before.
class IsrChanges {
 public:
    IsrChanges(const metadata::Image& image, const metadata::ConfigView& config, NodeId sender)
        : after_(image), config_(config), sender_(sender) {
        after_.ignore_delta();
    }

    Response::PartitionData change(const TopicId& topic_id, const Request::PartitionData& proposal, Records& records) {
        Response::PartitionData result;
        result.partition_index = proposal.partition_index;
        const metadata::TopicPtr topic = image().find_topic(topic_id);
        if (topic == nullptr) {
            result.error_code = ErrorCode::unknown_topic_id;
            return result;
        }
        const Partition* partition = topic->partitions.find(proposal.partition_index);
        if (partition == nullptr) {
            result.error_code = ErrorCode::unknown_topic_or_partition;
            return result;
        }
        result.error_code = apply(*topic, *partition, proposal, records);
        if (result.error_code == ErrorCode::none)
            describe(*image().find_partition(topic_id, proposal.partition_index), result);
        return result;
    }

 private:
    const metadata::Image& image() const { return after_.image(); }

    ErrorCode apply(const metadata::Topic& topic, const Partition& partition, const Request::PartitionData& proposal,
                    Records& records) {
        if (const ErrorCode error = check_epochs(partition, sender_, proposal); error != ErrorCode::none) return error;
        const std::vector<Request::BrokerState> replicas = proposed_isr(proposal);
        Partition target = partition;
        target.isr.clear();
        for (const Request::BrokerState& replica : replicas) target.isr.push_back(replica.broker_id);
        if (!is_valid_isr(partition, target.isr) ||
            !is_valid_recovery(partition, proposal.leader_recovery_state, replicas.size())) {
            return ErrorCode::invalid_request;
        }
        const auto eligible = [this](const Request::BrokerState& replica) { return is_eligible(image(), replica); };
        if (!std::ranges::all_of(replicas, eligible)) return ErrorCode::ineligible_replica;

        // Any other directory that is offline may have failed just now, with the replica in it. Its broker reports it.
        for (const Request::BrokerState& replica : replicas)
            if (replica.broker_epoch != no_broker_epoch &&
                metadata::is_given_up(directory_of(target, replica.broker_id)))
                move_to_present_directory(image(), target, replica.broker_id);

        target.leader_recovery_state = static_cast<LeaderRecoveryState>(proposal.leader_recovery_state);
        auto record = change_partition(image(), topic.id, proposal.partition_index, std::move(target),
                                       rules_of(image(), config_, topic));
        if (!record) return ErrorCode::none;
        add_change(*std::move(record), after_, records);
        // The change may complete a reassignment that removes the sender.
        const NodeId leader = image().find_partition(topic.id, proposal.partition_index)->leader;
        return leader == sender_ ? ErrorCode::none : ErrorCode::new_leader_elected;
    }

    static void describe(const Partition& partition, Response::PartitionData& result) {
        result.leader_id = partition.leader;
        result.leader_epoch = partition.leader_epoch;
        result.isr = partition.isr;
        result.leader_recovery_state = static_cast<std::int8_t>(partition.leader_recovery_state);
        result.partition_epoch = partition.partition_epoch;
    }

    metadata::ImageBuilder after_;
    const metadata::ConfigView& config_;
    NodeId sender_;
};

}  // namespace

Steps Controller::decide(const Request& request, Response& response, Context) {
    const Frozen frozen(*this);
    response.error_code = check_broker_epoch(frozen.image, request.broker_id, request.broker_epoch);
    if (response.error_code != ErrorCode::none) co_return;
    IsrChanges changes(frozen.image, frozen.config, request.broker_id);
    for (const Request::TopicData& topic : request.topics) {
        Response::TopicData& result = response.topics.emplace_back();
        result.topic_id = topic.topic_id;
        for (const Request::PartitionData& proposal : topic.partitions) {
            Records records;
            result.partitions.push_back(changes.change(topic.topic_id, proposal, records));
            co_yield std::move(records);
            co_yield change_effort;
        }
    }
}

}  // namespace moldau::controller
