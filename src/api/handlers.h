#pragma once
// The handlers, one file each in handlers/. A handler runs on the connection's shard; what it is given lives until its
// task has ended.

#include <moldau/protocol/message_declarations.h>
#include <moldau/runtime/shard.h>

#include "call.h"

namespace moldau::api {

template <class T>
using Answer = runtime::Task<T>;

/// Produce works ahead: it begins in the order of arrival and answers when it may.
void produce(Shell& shell, net::Request request, runtime::Handler<net::Response> done);
/// Its answer holds slices of files.
Answer<net::Response> fetch(Call& call, protocol::FetchRequest& request);
/// The registry's entry for fetch(). It is compiled with the handler, because the registry is optimised less.
void serve_fetch(Shell& shell, net::Request request, runtime::Handler<net::Response> done);

Answer<protocol::ApiVersionsResponse> api_versions(Call& call, protocol::ApiVersionsRequest& request);
Answer<net::Response> metadata(Call& call, protocol::MetadataRequest& request);
Answer<protocol::ListOffsetsResponse> list_offsets(Call& call, protocol::ListOffsetsRequest& request);
Answer<protocol::OffsetForLeaderEpochResponse> offset_for_leader_epoch(Call& call,
                                                                       protocol::OffsetForLeaderEpochRequest& request);
Answer<net::Response> find_coordinator(Call& call, protocol::FindCoordinatorRequest& request);
Answer<protocol::InitProducerIdResponse> init_producer_id(Call& call, protocol::InitProducerIdRequest& request);
Answer<protocol::AddPartitionsToTxnResponse> add_partitions_to_txn(Call& call,
                                                                   protocol::AddPartitionsToTxnRequest& request);
Answer<protocol::AddOffsetsToTxnResponse> add_offsets_to_txn(Call& call, protocol::AddOffsetsToTxnRequest& request);
Answer<protocol::EndTxnResponse> end_txn(Call& call, protocol::EndTxnRequest& request);
Answer<protocol::TxnOffsetCommitResponse> txn_offset_commit(Call& call, protocol::TxnOffsetCommitRequest& request);
Answer<protocol::DescribeTransactionsResponse> describe_transactions(Call& call,
                                                                     protocol::DescribeTransactionsRequest& request);
Answer<protocol::ListTransactionsResponse> list_transactions(Call& call, protocol::ListTransactionsRequest& request);
Answer<protocol::WriteTxnMarkersResponse> write_txn_markers(Call& call, protocol::WriteTxnMarkersRequest& request);
Answer<protocol::DescribeProducersResponse> describe_producers(Call& call, protocol::DescribeProducersRequest& request);
Answer<protocol::CreateTopicsResponse> create_topics(Call& call, protocol::CreateTopicsRequest& request);
Answer<protocol::DeleteTopicsResponse> delete_topics(Call& call, protocol::DeleteTopicsRequest& request);
Answer<protocol::DeleteRecordsResponse> delete_records(Call& call, protocol::DeleteRecordsRequest& request);
Answer<protocol::CreatePartitionsResponse> create_partitions(Call& call, protocol::CreatePartitionsRequest& request);
Answer<protocol::DescribeConfigsResponse> describe_configs(Call& call, protocol::DescribeConfigsRequest& request);
Answer<protocol::AlterConfigsResponse> alter_configs(Call& call, protocol::AlterConfigsRequest& request);
Answer<protocol::IncrementalAlterConfigsResponse> incremental_alter_configs(
    Call& call, protocol::IncrementalAlterConfigsRequest& request);
Answer<protocol::ListConfigResourcesResponse> list_config_resources(Call& call,
                                                                    protocol::ListConfigResourcesRequest& request);
Answer<net::Response> unregister_broker(Call& call, protocol::UnregisterBrokerRequest& request);
Answer<protocol::DescribeClientQuotasResponse> describe_client_quotas(Call& call,
                                                                      protocol::DescribeClientQuotasRequest& request);
Answer<protocol::DescribeUserScramCredentialsResponse> describe_user_scram_credentials(
    Call& call, protocol::DescribeUserScramCredentialsRequest& request);
Answer<protocol::DescribeClusterResponse> describe_cluster(Call& call, protocol::DescribeClusterRequest& request);
Answer<protocol::AlterReplicaLogDirsResponse> alter_replica_log_dirs(Call& call,
                                                                     protocol::AlterReplicaLogDirsRequest& request);
Answer<protocol::DescribeLogDirsResponse> describe_log_dirs(Call& call, protocol::DescribeLogDirsRequest& request);
Answer<protocol::DescribeTopicPartitionsResponse> describe_topic_partitions(
    Call& call, protocol::DescribeTopicPartitionsRequest& request);
Answer<protocol::JoinGroupResponse> join_group(Call& call, protocol::JoinGroupRequest& request);
Answer<protocol::SyncGroupResponse> sync_group(Call& call, protocol::SyncGroupRequest& request);
Answer<protocol::HeartbeatResponse> heartbeat(Call& call, protocol::HeartbeatRequest& request);
Answer<protocol::LeaveGroupResponse> leave_group(Call& call, protocol::LeaveGroupRequest& request);
Answer<protocol::OffsetCommitResponse> offset_commit(Call& call, protocol::OffsetCommitRequest& request);
Answer<net::Response> offset_fetch(Call& call, protocol::OffsetFetchRequest& request);
Answer<protocol::OffsetDeleteResponse> offset_delete(Call& call, protocol::OffsetDeleteRequest& request);
Answer<protocol::ListGroupsResponse> list_groups(Call& call, protocol::ListGroupsRequest& request);
Answer<protocol::DescribeGroupsResponse> describe_groups(Call& call, protocol::DescribeGroupsRequest& request);
Answer<protocol::DeleteGroupsResponse> delete_groups(Call& call, protocol::DeleteGroupsRequest& request);
Answer<protocol::DescribeQuorumResponse> describe_quorum(Call& call, protocol::DescribeQuorumRequest& request);
Answer<protocol::EnvelopeResponse> envelope(Call& call, protocol::EnvelopeRequest& request);
Answer<protocol::BackUpRecordsResponse> back_up_records(Call& call, protocol::BackUpRecordsRequest& request);
Answer<protocol::RestoreRecordsResponse> restore_records(Call& call, protocol::RestoreRecordsRequest& request);
Answer<protocol::DescribeBalanceResponse> describe_balance(Call& call, protocol::DescribeBalanceRequest& request);
Answer<protocol::DescribeRemoteLogsResponse> describe_remote_logs(Call& call,
                                                                  protocol::DescribeRemoteLogsRequest& request);
Answer<protocol::ReportSyncedResponse> report_synced(Call& call, protocol::ReportSyncedRequest& request);

}  // namespace moldau::api
