// BackUpRecords, version 0: Moldau's own, between brokers. It needs ClusterAction.

#include <moldau/protocol/messages/back_up_records.h>

#include "handlers.h"

namespace moldau::api {

Answer<protocol::BackUpRecordsResponse> back_up_records(Call& call, protocol::BackUpRecordsRequest& request) {
    protocol::BackUpRecordsResponse response;
    node::RemotePort* remote = call.shell.node.remote();
    if (!call.allows(Operation::cluster_action, ResourceType::cluster, cluster_resource)) {
        response.error_code = protocol::ErrorCode::cluster_authorization_failed;
    } else if (remote == nullptr) {
        response.error_code = protocol::ErrorCode::invalid_request;
        response.error_message = protocol::Text::borrow("it has no tiered storage");
    } else {
        response = co_await remote->back_up(call.shard(), request);
    }
    co_return response;
}

}  // namespace moldau::api
