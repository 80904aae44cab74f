// ReportSynced, version 0: Moldau's own. A follower that fetches ahead of its disk reports how far it has synced. The
// partitions get no results, because the next Fetch repeats the report.

#include <moldau/protocol/messages/report_synced.h>

#include "handlers.h"

namespace moldau::api {

Answer<protocol::ReportSyncedResponse> report_synced(Call& call, protocol::ReportSyncedRequest& request) {
    protocol::ReportSyncedResponse response;
    if (!call.allows(Operation::cluster_action, ResourceType::cluster, cluster_resource)) {
        response.error_code = protocol::ErrorCode::cluster_authorization_failed;
        co_return response;
    }
    const node::View& view = call.shell.node.view(call.shard());
    const NodeId self = call.shell.node.options().id;
    for (const auto& synced : request.partitions) {
        const metadata::TopicPtr topic = view.image->find_topic(synced.topic_id);
        const auto partition = topic ? view.find(*topic, synced.partition_index, self).partition : nullptr;
        if (!partition) continue;
        const replication::SyncReport report{request.replica_id, call.peer().id, call.peer().fetches,
                                             synced.leader_epoch, synced.durable_end};
        partition->shard().post([partition, report] { partition->on_follower_synced(report); });
    }
    co_return response;
}

}  // namespace moldau::api
