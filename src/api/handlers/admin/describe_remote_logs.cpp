// DescribeRemoteLogs, version 0: Moldau's own. It shows the topics that the client may describe, and all to a broker.
// The texts of problems name the store, so they need Describe on the cluster.

#include <set>

#include <moldau/protocol/messages/describe_remote_logs.h>

#include "handlers.h"

namespace moldau::api {

Answer<protocol::DescribeRemoteLogsResponse> describe_remote_logs(Call& call,
                                                                  protocol::DescribeRemoteLogsRequest& request) {
    node::RemotePort* remote = call.shell.node.remote();
    if (remote == nullptr) co_return protocol::DescribeRemoteLogsResponse();
    protocol::DescribeRemoteLogsResponse response = co_await remote->describe(call.shard());
    std::set<std::string_view> wanted;
    if (request.topics)
        for (const protocol::Text& name : *request.topics) wanted.insert(name.view());
    const bool is_broker = call.allows_quietly(Operation::cluster_action, ResourceType::cluster, cluster_resource);
    std::erase_if(response.replicas, [&](const auto& replica) {
        return (request.topics && !wanted.contains(replica.topic.view())) ||
               (!is_broker && !call.allows_quietly(Operation::describe, ResourceType::topic, replica.topic));
    });
    if (call.allows_quietly(Operation::describe, ResourceType::cluster, cluster_resource)) co_return response;
    response.backup_problem = {};
    response.store_problem = {};
    response.backup_obstacle = {};
    for (auto& replica : response.replicas) replica.problem = {};
    co_return response;
}

}  // namespace moldau::api
