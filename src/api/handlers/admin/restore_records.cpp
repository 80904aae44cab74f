// RestoreRecords, version 0: Moldau's own. It needs ClusterAction, because the batches are not validated as those of
// producers are. The response waits until all in-sync replicas have the log, and until it begins at LogStart.

#include <moldau/protocol/messages/restore_records.h>

#include "handlers.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using protocol::RestoreRecordsResponse;

RestoreRecordsResponse restore_error(ErrorCode error, std::string_view message = {}) {
    RestoreRecordsResponse response;
    response.error_code = error;
    if (!message.empty()) response.error_message = protocol::error_text(message);
    return response;
}

RestoreRecordsResponse restore_error(const Error& error) {
    switch (error.code) {
        case Errc::would_block:
            return restore_error(ErrorCode::not_leader_or_follower, error.message);
        case Errc::invalid:
        case Errc::corrupt:
            return restore_error(ErrorCode::invalid_record, error.message);
        default:
            return restore_error(ErrorCode::kafka_storage_error, error.message);
    }
}

runtime::Task<RestoreRecordsResponse> restore_here(replication::Partition& partition,
                                                   const protocol::RestoreRecordsRequest& request) {
    const Result<> appended =
        partition.copying.append_restored(request.records.view(), request.from, request.log_start);
    if (!appended) co_return restore_error(appended.error());
    const runtime::TimePoint deadline = partition.shard().now() + runtime::duration_of_ms(request.timeout_ms);
    const ErrorCode error = co_await partition.acknowledged_by(partition.log().log_end(), deadline);
    if (error != ErrorCode::none) co_return restore_error(error);
    // The log start rises only up to acknowledged records.
    const Result<> started = partition.copying.append_restored({}, request.from, request.log_start);
    co_return started ? RestoreRecordsResponse() : restore_error(started.error());
}

}  // namespace

Answer<RestoreRecordsResponse> restore_records(Call& call, protocol::RestoreRecordsRequest& request) {
    if (!call.allows(Operation::cluster_action, ResourceType::cluster, cluster_resource))
        co_return restore_error(ErrorCode::cluster_authorization_failed);
    const node::Node& node = call.shell.node;
    const metadata::TopicPtr topic = call.image().find_topic(request.topic_id);
    if (!topic) co_return restore_error(ErrorCode::unknown_topic_id);
    const node::FoundPartition found = node.view(call.shard()).find(*topic, request.partition_index, node.options().id);
    if (!found.partition) co_return restore_error(found.error);
    co_return co_await runtime::run_on(call.shard(), found.partition->shard(),
                                       [&] { return restore_here(*found.partition, request); });
}

}  // namespace moldau::api
