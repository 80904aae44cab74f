#include "registry.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include <moldau/protocol/api_table.h>
#include <moldau/protocol/messages/add_offsets_to_txn.h>
#include <moldau/protocol/messages/add_partitions_to_txn.h>
#include <moldau/protocol/messages/alter_configs.h>
#include <moldau/protocol/messages/alter_replica_log_dirs.h>
#include <moldau/protocol/messages/api_versions.h>
#include <moldau/protocol/messages/back_up_records.h>
#include <moldau/protocol/messages/consumer_group_describe.h>
#include <moldau/protocol/messages/consumer_group_heartbeat.h>
#include <moldau/protocol/messages/create_partitions.h>
#include <moldau/protocol/messages/create_topics.h>
#include <moldau/protocol/messages/delete_groups.h>
#include <moldau/protocol/messages/delete_records.h>
#include <moldau/protocol/messages/delete_topics.h>
#include <moldau/protocol/messages/describe_balance.h>
#include <moldau/protocol/messages/describe_client_quotas.h>
#include <moldau/protocol/messages/describe_cluster.h>
#include <moldau/protocol/messages/describe_configs.h>
#include <moldau/protocol/messages/describe_groups.h>
#include <moldau/protocol/messages/describe_log_dirs.h>
#include <moldau/protocol/messages/describe_mirrors.h>
#include <moldau/protocol/messages/describe_producers.h>
#include <moldau/protocol/messages/describe_quorum.h>
#include <moldau/protocol/messages/describe_remote_logs.h>
#include <moldau/protocol/messages/describe_topic_partitions.h>
#include <moldau/protocol/messages/describe_transactions.h>
#include <moldau/protocol/messages/describe_user_scram_credentials.h>
#include <moldau/protocol/messages/end_txn.h>
#include <moldau/protocol/messages/fetch.h>
#include <moldau/protocol/messages/find_coordinator.h>
#include <moldau/protocol/messages/heartbeat.h>
#include <moldau/protocol/messages/incremental_alter_configs.h>
#include <moldau/protocol/messages/init_producer_id.h>
#include <moldau/protocol/messages/join_group.h>
#include <moldau/protocol/messages/leave_group.h>
#include <moldau/protocol/messages/list_config_resources.h>
#include <moldau/protocol/messages/list_groups.h>
#include <moldau/protocol/messages/list_offsets.h>
#include <moldau/protocol/messages/list_transactions.h>
#include <moldau/protocol/messages/metadata.h>
#include <moldau/protocol/messages/offset_commit.h>
#include <moldau/protocol/messages/offset_delete.h>
#include <moldau/protocol/messages/offset_fetch.h>
#include <moldau/protocol/messages/offset_for_leader_epoch.h>
#include <moldau/protocol/messages/produce.h>
#include <moldau/protocol/messages/report_synced.h>
#include <moldau/protocol/messages/restore_records.h>
#include <moldau/protocol/messages/sasl_authenticate.h>
#include <moldau/protocol/messages/sasl_handshake.h>
#include <moldau/protocol/messages/streams_group_describe.h>
#include <moldau/protocol/messages/streams_group_heartbeat.h>
#include <moldau/protocol/messages/streams_group_topology_description_update.h>
#include <moldau/protocol/messages/sync_group.h>
#include <moldau/protocol/messages/txn_offset_commit.h>
#include <moldau/protocol/messages/unregister_broker.h>
#include <moldau/protocol/messages/write_txn_markers.h>

#include "api_entry.h"
#include "client_telemetry.h"
#include "consumer_group_handlers.h"
#include "handlers.h"
#include "handlers/admin/mirror_rules.h"
#include "share_handlers.h"
#include "streams_group_handlers.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using runtime::Handler;

/// Serves the APIs of SASL on a listener without it. Like Apache Kafka, it lists them and responds with an error.
void serve_without_sasl(Shell& /*shell*/, net::Request request, Handler<net::Response> done) {
    std::move(done)(
        refuse(request, {ErrorCode::illegal_sasl_state,
                         "This listener has no SASL authentication: use security.protocol=PLAINTEXT or SSL."}));
}

/// librdkafka silently stops compressing unless Produce is advertised from version 0, which is not served.
ServedApi produce_api() {
    ServedApi result = api(protocol::ProduceRequest::api_key, produce);
    result.advertised_minimum = 0;
    return result;
}

/// Controllers read the metadata log by their own handler.
ServedApi fetch_api() {
    ServedApi result = api(protocol::FetchRequest::api_key, serve_fetch);
    result.on_controller = false;
    return result;
}

std::vector<ServedApi> all_apis() {
    std::vector apis = {
        produce_api(),
        fetch_api(),
        api<protocol::ListOffsetsRequest, list_offsets>(),
        api<protocol::MetadataRequest, metadata>(),
        api<protocol::OffsetCommitRequest, offset_commit>(),
        api<protocol::OffsetFetchRequest, offset_fetch>(),
        api<protocol::FindCoordinatorRequest, find_coordinator>(),
        api<protocol::JoinGroupRequest, join_group>(),
        api<protocol::HeartbeatRequest, heartbeat>(),
        api<protocol::LeaveGroupRequest, leave_group>(),
        api<protocol::SyncGroupRequest, sync_group>(),
        api<protocol::DescribeGroupsRequest, describe_groups>(),
        api<protocol::ListGroupsRequest, list_groups>(),
        api(protocol::SaslHandshakeRequest::api_key, serve_without_sasl),
        api<protocol::ApiVersionsRequest, api_versions>(),
        api<protocol::CreateTopicsRequest, create_topics>(),
        api<protocol::DeleteTopicsRequest, delete_topics>(),
        api<protocol::DeleteRecordsRequest, delete_records>(),
        api<protocol::InitProducerIdRequest, init_producer_id>(),
        api<protocol::OffsetForLeaderEpochRequest, offset_for_leader_epoch>(),
        api<protocol::AddPartitionsToTxnRequest, add_partitions_to_txn>(),
        api<protocol::AddOffsetsToTxnRequest, add_offsets_to_txn>(),
        api<protocol::EndTxnRequest, end_txn>(),
        api<protocol::TxnOffsetCommitRequest, txn_offset_commit>(),
        api<protocol::WriteTxnMarkersRequest, write_txn_markers>(),
        api<protocol::DescribeConfigsRequest, describe_configs>(),
        api<protocol::AlterConfigsRequest, alter_configs>(),
        api<protocol::AlterReplicaLogDirsRequest, alter_replica_log_dirs>(),
        api<protocol::DescribeLogDirsRequest, describe_log_dirs>(),
        api(protocol::SaslAuthenticateRequest::api_key, serve_without_sasl),
        api<protocol::CreatePartitionsRequest, create_partitions>(),
        api<protocol::DeleteGroupsRequest, delete_groups>(),
        api<protocol::IncrementalAlterConfigsRequest, incremental_alter_configs>(),
        api<protocol::OffsetDeleteRequest, offset_delete>(),
        api<protocol::DescribeClientQuotasRequest, describe_client_quotas>(),
        api<protocol::DescribeUserScramCredentialsRequest, describe_user_scram_credentials>(),
        api<protocol::DescribeQuorumRequest, describe_quorum>(),
        api<protocol::DescribeClusterRequest, describe_cluster>(),
        api<protocol::DescribeProducersRequest, describe_producers>(),
        api<protocol::UnregisterBrokerRequest, unregister_broker>(),
        api<protocol::DescribeTransactionsRequest, describe_transactions>(),
        api<protocol::ListTransactionsRequest, list_transactions>(),
        api<protocol::ConsumerGroupHeartbeatRequest, consumer_group_heartbeat>(),
        api<protocol::ConsumerGroupDescribeRequest, consumer_group_describe>(),
        api<protocol::ListConfigResourcesRequest, list_config_resources>(),
        api<protocol::DescribeTopicPartitionsRequest, describe_topic_partitions>(),
        api<protocol::StreamsGroupHeartbeatRequest, streams_group_heartbeat>(),
        api<protocol::StreamsGroupDescribeRequest, streams_group_describe>(),
        api<protocol::StreamsGroupTopologyDescriptionUpdateRequest, streams_group_topology_description_update>(),
        api<protocol::DescribeMirrorsRequest, describe_mirrors>(),
        api<protocol::DescribeRemoteLogsRequest, describe_remote_logs>(),
        api<protocol::DescribeBalanceRequest, describe_balance>(),
        api<protocol::BackUpRecordsRequest, back_up_records>(),
        api<protocol::RestoreRecordsRequest, restore_records>(),
        api<protocol::ReportSyncedRequest, report_synced>(),
    };
    for (const auto& more : {controller_apis(), acl_apis(), account_apis(), token_apis(), share_apis(),
                             share_state_apis(), telemetry_apis(), observation_apis()})
        std::ranges::copy(more, std::back_inserter(apis));
    std::ranges::sort(apis, {}, &ServedApi::key);
    return apis;
}

}  // namespace

std::span<const ServedApi> served_apis() {
    static const std::vector<ServedApi> apis = all_apis();
    return apis;
}

const ServedApi* find_served(std::int16_t key, bool controller_listener) {
    const auto of_key = std::ranges::equal_range(served_apis(), key, {}, &ServedApi::key);
    const auto found =
        std::ranges::find_if(of_key, [&](const ServedApi& api) { return is_served_on(api, controller_listener); });
    return found == of_key.end() ? nullptr : &*found;
}

}  // namespace moldau::api
