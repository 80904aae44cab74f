// Brokers tell in which of their log directories they keep their replicas (AssignReplicasToDirs).

#include <moldau/controller/controller.h>

#include "cluster_control.h"
#include "leadership.h"
#include "partition_change.h"
#include "replicas.h"

namespace moldau::controller {
namespace {

using protocol::ErrorCode;
using DirectoriesRequest = protocol::AssignReplicasToDirsRequest;
using DirectoriesResponse = protocol::AssignReplicasToDirsResponse;

struct Assignment {
    metadata::ImageBuilder& state;
    const metadata::ConfigView& config;
    const metadata::BrokerRegistration& broker;
    const Uuid& directory;

    ErrorCode assign(const TopicId& topic_id, PartitionIndex index, Records& records) const {
        const metadata::Image& image = state.image();
        const metadata::TopicPtr topic = image.find_topic(topic_id);
        if (topic == nullptr) return ErrorCode::unknown_topic_id;
        const metadata::Partition* partition = topic->partitions.find(index);
        if (partition == nullptr) return ErrorCode::unknown_topic_or_partition;
        if (!contains(partition->replicas, broker.id)) return ErrorCode::not_leader_or_follower;
        BrokerChange change;
        // The last replica with all records keeps its place if it is only damaged: its files may be restored.
        const bool is_last = contains_all({broker.id}, partition->isr) && contains_all({broker.id}, partition->elr);
        if (directory == metadata::lost_directory && is_last) return ErrorCode::none;
        if (directory == metadata::lost_directory || directory == metadata::replaced_directory)
            change = {.leaves = broker.id, .may_have_lost_data = true};
        metadata::Partition target = *partition;
        set_directory(target, broker.id, directory);
        // The directory may have failed after the broker chose it.
        if (!is_online(broker, directory)) std::erase(target.isr, broker.id);
        if (auto record =
                change_partition(image, topic_id, index, std::move(target), rules_of(image, config, *topic), change))
            add_change(*std::move(record), state, records);
        return ErrorCode::none;
    }
};

}  // namespace

Steps Controller::decide(const DirectoriesRequest& request, DirectoriesResponse& response, Context) {
    const Frozen frozen(*this);
    response.error_code = frozen.image.metadata_version() < metadata_version_with_directories
                              ? ErrorCode::unsupported_version
                              : check_broker_epoch(frozen.image, request.broker_id, request.broker_epoch);
    if (response.error_code != ErrorCode::none) co_return;
    const metadata::BrokerRegistration& broker = *frozen.image.find_broker(request.broker_id);
    metadata::ImageBuilder state(frozen.image);
    for (const DirectoriesRequest::DirectoryData& directory : request.directories) {
        const Assignment assignment{state, frozen.config, broker, directory.id};
        DirectoriesResponse::DirectoryData& assigned = response.directories.emplace_back();
        assigned.id = directory.id;
        for (const DirectoriesRequest::TopicData& topic : directory.topics) {
            DirectoriesResponse::TopicData& result = assigned.topics.emplace_back();
            result.topic_id = topic.topic_id;
            for (const DirectoriesRequest::PartitionData& partition : topic.partitions) {
                Records records;
                const ErrorCode error = assignment.assign(topic.topic_id, partition.partition_index, records);
                result.partitions.push_back({.partition_index = partition.partition_index, .error_code = error});
                co_yield std::move(records);
                co_yield change_effort;
            }
        }
    }
}

}  // namespace moldau::controller
