// AlterReplicaLogDirs, versions 1 and 2: begins to move replicas between the log directories of this broker.
// DescribeLogDirs shows them as future replicas until they have arrived.

#include <map>
#include <string>
#include <vector>

#include <moldau/protocol/messages/alter_replica_log_dirs.h>

#include "handlers.h"

namespace moldau::api {

Answer<protocol::AlterReplicaLogDirsResponse> alter_replica_log_dirs(Call& call,
                                                                     protocol::AlterReplicaLogDirsRequest& request) {
    using protocol::ErrorCode;
    const bool is_allowed = call.allows(Operation::alter, ResourceType::cluster, cluster_resource);
    std::map<storage::TopicPartition, ErrorCode> outcomes;
    for (const auto& directory : request.dirs) {
        std::vector<storage::TopicPartition> replicas;
        for (const auto& topic : directory.topics)
            for (const PartitionIndex index : topic.partitions) replicas.push_back({topic.name.str(), index});
        std::vector<ErrorCode> errors(replicas.size(), ErrorCode::cluster_authorization_failed);
        if (is_allowed) errors = co_await call.shell.node.move_replicas(call.shard(), replicas, directory.path.str());
        for (std::size_t i = 0; i < replicas.size(); ++i) outcomes[replicas[i]] = errors[i];
    }
    protocol::AlterReplicaLogDirsResponse response;
    for (const auto& [name, error] : outcomes) {
        if (response.results.empty() || response.results.back().topic_name != name.topic)
            response.results.emplace_back().topic_name = protocol::Text(name.topic);
        response.results.back().partitions.push_back({.partition_index = name.partition, .error_code = error});
    }
    co_return response;
}

}  // namespace moldau::api
