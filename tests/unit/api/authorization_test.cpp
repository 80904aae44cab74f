// What each API asks the authorizer for, and what it answers who may do nothing: Apache Kafka's table of operations and
// resources. A whole node on a disk in memory serves the requests.

#include <array>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include <moldau/metadata/configs.h>
#include <moldau/protocol/api_table.h>
#include <moldau/protocol/messages/add_offsets_to_txn.h>
#include <moldau/protocol/messages/add_partitions_to_txn.h>
#include <moldau/protocol/messages/add_raft_voter.h>
#include <moldau/protocol/messages/allocate_producer_ids.h>
#include <moldau/protocol/messages/alter_configs.h>
#include <moldau/protocol/messages/alter_partition.h>
#include <moldau/protocol/messages/alter_partition_reassignments.h>
#include <moldau/protocol/messages/alter_replica_log_dirs.h>
#include <moldau/protocol/messages/alter_share_group_offsets.h>
#include <moldau/protocol/messages/api_versions.h>
#include <moldau/protocol/messages/assign_replicas_to_dirs.h>
#include <moldau/protocol/messages/back_up_records.h>
#include <moldau/protocol/messages/begin_quorum_epoch.h>
#include <moldau/protocol/messages/broker_heartbeat.h>
#include <moldau/protocol/messages/broker_registration.h>
#include <moldau/protocol/messages/consumer_group_describe.h>
#include <moldau/protocol/messages/consumer_group_heartbeat.h>
#include <moldau/protocol/messages/controller_registration.h>
#include <moldau/protocol/messages/create_acls.h>
#include <moldau/protocol/messages/create_delegation_token.h>
#include <moldau/protocol/messages/create_partitions.h>
#include <moldau/protocol/messages/create_topics.h>
#include <moldau/protocol/messages/delete_acls.h>
#include <moldau/protocol/messages/delete_groups.h>
#include <moldau/protocol/messages/delete_records.h>
#include <moldau/protocol/messages/delete_share_group_offsets.h>
#include <moldau/protocol/messages/delete_topics.h>
#include <moldau/protocol/messages/describe_acls.h>
#include <moldau/protocol/messages/describe_balance.h>
#include <moldau/protocol/messages/describe_client_quotas.h>
#include <moldau/protocol/messages/describe_clients.h>
#include <moldau/protocol/messages/describe_cluster.h>
#include <moldau/protocol/messages/describe_configs.h>
#include <moldau/protocol/messages/describe_delegation_token.h>
#include <moldau/protocol/messages/describe_groups.h>
#include <moldau/protocol/messages/describe_lag.h>
#include <moldau/protocol/messages/describe_log_dirs.h>
#include <moldau/protocol/messages/describe_mirrors.h>
#include <moldau/protocol/messages/describe_positions.h>
#include <moldau/protocol/messages/describe_producers.h>
#include <moldau/protocol/messages/describe_quorum.h>
#include <moldau/protocol/messages/describe_remote_logs.h>
#include <moldau/protocol/messages/describe_share_group_offsets.h>
#include <moldau/protocol/messages/describe_standing.h>
#include <moldau/protocol/messages/describe_topic_partitions.h>
#include <moldau/protocol/messages/describe_transactions.h>
#include <moldau/protocol/messages/describe_user_scram_credentials.h>
#include <moldau/protocol/messages/elect_leaders.h>
#include <moldau/protocol/messages/end_quorum_epoch.h>
#include <moldau/protocol/messages/end_txn.h>
#include <moldau/protocol/messages/envelope.h>
#include <moldau/protocol/messages/expire_delegation_token.h>
#include <moldau/protocol/messages/fetch.h>
#include <moldau/protocol/messages/fetch_snapshot.h>
#include <moldau/protocol/messages/find_coordinator.h>
#include <moldau/protocol/messages/get_telemetry_subscriptions.h>
#include <moldau/protocol/messages/heartbeat.h>
#include <moldau/protocol/messages/incremental_alter_configs.h>
#include <moldau/protocol/messages/init_producer_id.h>
#include <moldau/protocol/messages/join_group.h>
#include <moldau/protocol/messages/leave_group.h>
#include <moldau/protocol/messages/list_config_resources.h>
#include <moldau/protocol/messages/list_groups.h>
#include <moldau/protocol/messages/list_offsets.h>
#include <moldau/protocol/messages/list_partition_reassignments.h>
#include <moldau/protocol/messages/list_transactions.h>
#include <moldau/protocol/messages/metadata.h>
#include <moldau/protocol/messages/offset_commit.h>
#include <moldau/protocol/messages/offset_delete.h>
#include <moldau/protocol/messages/offset_fetch.h>
#include <moldau/protocol/messages/offset_for_leader_epoch.h>
#include <moldau/protocol/messages/produce.h>
#include <moldau/protocol/messages/push_telemetry.h>
#include <moldau/protocol/messages/remove_raft_voter.h>
#include <moldau/protocol/messages/renew_delegation_token.h>
#include <moldau/protocol/messages/report_synced.h>
#include <moldau/protocol/messages/restore_records.h>
#include <moldau/protocol/messages/sasl_authenticate.h>
#include <moldau/protocol/messages/sasl_handshake.h>
#include <moldau/protocol/messages/share_acknowledge.h>
#include <moldau/protocol/messages/share_fetch.h>
#include <moldau/protocol/messages/share_group_describe.h>
#include <moldau/protocol/messages/share_group_heartbeat.h>
#include <moldau/protocol/messages/streams_group_describe.h>
#include <moldau/protocol/messages/streams_group_heartbeat.h>
#include <moldau/protocol/messages/streams_group_topology_description_update.h>
#include <moldau/protocol/messages/sync_group.h>
#include <moldau/protocol/messages/txn_offset_commit.h>
#include <moldau/protocol/messages/unregister_broker.h>
#include <moldau/protocol/messages/unregister_controller.h>
#include <moldau/protocol/messages/update_features.h>
#include <moldau/protocol/messages/update_raft_voter.h>
#include <moldau/protocol/messages/vote.h>
#include <moldau/protocol/messages/write_txn_markers.h>
#include <moldau/share/state_messages.h>

#include "registry.h"
#include "serving_node.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using Asked = std::set<std::string>;

/// Allows nothing, and keeps what it was asked for, as "write topic there".
class RefuseAll final : public Authorizer {
 public:
    bool allows(const net::Peer&, Operation operation, ResourceType type, std::string_view name) override {
        asked.insert(fmt::format("{} {} {}", name_of(operation), name_of(type), name));
        return false;
    }
    bool allows_any(const net::Peer&, Operation operation, ResourceType type) override {
        asked.insert(fmt::format("{} any {}", name_of(operation), name_of(type)));
        return false;
    }

    Asked asked;

 private:
    static std::string_view name_of(Operation operation) {
        constexpr std::array<std::string_view, 13> names{"",
                                                         "",
                                                         "",
                                                         "read",
                                                         "write",
                                                         "create",
                                                         "delete",
                                                         "alter",
                                                         "describe",
                                                         "cluster action",
                                                         "describe configs",
                                                         "alter configs",
                                                         "idempotent write"};
        return names[static_cast<std::size_t>(operation)];
    }
    static std::string_view name_of(ResourceType type) {
        constexpr std::array<std::string_view, 6> names{"", "", "topic", "group", "cluster", "transactional id"};
        return names[static_cast<std::size_t>(type)];
    }
};

class Authorization : public testing::Test {
 protected:
    void SetUp() override { serving_.start_with_topic("there"); }
    void TearDown() override { serving_.stop(); }

    /// The answer to `request`; afterwards asked() is what the authorizer was asked for.
    template <class Request>
    typename Request::Response ask(const Request& request, std::int16_t version) {
        authorizer_.asked.clear();
        covered_.insert(Request::api_key);
        return serving_.ask(request, version);
    }
    template <class Request>
    typename Request::Response ask(const Request& request) {
        return ask(request, protocol::find_api(Request::api_key)->stable_version);
    }
    const Asked& asked() const { return authorizer_.asked; }
    void ask_about_groups();
    void ask_about_transactions();
    void ask_about_the_cluster();
    void ask_for_what_is_off();
    void ask_for_share_groups();
    void ask_as_another_node();
    TopicId id() { return serving_.find_topic("there")->id; }

    RefuseAll authorizer_;
    ServingNode serving_{authorizer_};
    std::set<std::int16_t> covered_;
};

constexpr std::int16_t last_version_with_names = 12;

template <class Request>
Request about_topic(std::string_view name) {
    Request request;
    auto& topic = request.topics.emplace_back();
    topic.name = protocol::Text(std::string(name));
    return request;
}

void Authorization::ask_about_groups() {
    // A member asks for the group alone, and for topics only once that is granted.
    const auto as_member = [&](auto request) {
        request.group_id = "g";
        EXPECT_EQ(ask(request).error_code, ErrorCode::group_authorization_failed) << request.message_name;
        EXPECT_EQ(asked(), Asked{"read group g"});
    };
    as_member(protocol::JoinGroupRequest());
    protocol::SyncGroupRequest sync;
    sync.protocol_type = sync.protocol_name = "x";
    as_member(sync);
    as_member(protocol::HeartbeatRequest());
    as_member(protocol::LeaveGroupRequest());
    as_member(protocol::ConsumerGroupHeartbeatRequest());
    as_member(protocol::StreamsGroupHeartbeatRequest());
    as_member(protocol::StreamsGroupTopologyDescriptionUpdateRequest());

    auto commit = about_topic<protocol::OffsetCommitRequest>("there");
    commit.group_id = "g";
    commit.topics[0].partitions.emplace_back();
    EXPECT_EQ(ask(commit).topics.at(0).partitions.at(0).error_code, ErrorCode::group_authorization_failed);
    EXPECT_EQ(asked(), Asked{"read group g"});
    protocol::OffsetFetchRequest fetch;
    fetch.groups.emplace_back().group_id = "g";
    EXPECT_EQ(ask(fetch).groups.at(0).error_code, ErrorCode::group_authorization_failed);
    EXPECT_EQ(asked(), Asked{"describe group g"});
    auto deletion = about_topic<protocol::OffsetDeleteRequest>("there");
    deletion.group_id = "g";
    EXPECT_EQ(ask(deletion).error_code, ErrorCode::group_authorization_failed);
    EXPECT_EQ(asked(), Asked{"delete group g"});

    EXPECT_TRUE(ask(protocol::ListGroupsRequest()).groups.empty());
    EXPECT_EQ(asked(), Asked{"describe cluster kafka-cluster"});
    protocol::DescribeGroupsRequest describe;
    describe.groups = {"g"};
    EXPECT_EQ(ask(describe).groups.at(0).error_code, ErrorCode::group_authorization_failed);
    EXPECT_EQ(asked(), Asked{"describe group g"});
    protocol::ConsumerGroupDescribeRequest describe_consumers;
    describe_consumers.group_ids = {"g"};
    EXPECT_EQ(ask(describe_consumers).groups.at(0).error_code, ErrorCode::group_authorization_failed);
    EXPECT_EQ(asked(), Asked{"describe group g"});
    protocol::StreamsGroupDescribeRequest describe_streams;
    describe_streams.group_ids = {"g"};
    EXPECT_EQ(ask(describe_streams).groups.at(0).error_code, ErrorCode::group_authorization_failed);
    EXPECT_EQ(asked(), Asked{"describe group g"});
    protocol::DeleteGroupsRequest removal;
    removal.groups_names = {"g"};
    EXPECT_EQ(ask(removal).results.at(0).error_code, ErrorCode::group_authorization_failed);
    EXPECT_EQ(asked(), Asked{"delete group g"});
}

void Authorization::ask_about_transactions() {
    const auto as_producer = [&](auto request) {
        request.transactional_id = "t";
        EXPECT_EQ(ask(request).error_code, ErrorCode::transactional_id_authorization_failed) << request.message_name;
        EXPECT_EQ(asked(), Asked{"write transactional id t"}) << request.message_name;
    };
    as_producer(protocol::InitProducerIdRequest());
    as_producer(protocol::AddOffsetsToTxnRequest());
    as_producer(protocol::EndTxnRequest());
    auto commit = about_topic<protocol::TxnOffsetCommitRequest>("there");
    commit.transactional_id = "t";
    commit.topics[0].partitions.emplace_back();
    EXPECT_EQ(ask(commit).topics.at(0).partitions.at(0).error_code, ErrorCode::transactional_id_authorization_failed);
    EXPECT_EQ(asked(), Asked{"write transactional id t"});

    protocol::AddPartitionsToTxnRequest addition;
    addition.v3_and_below_transactional_id = "t";
    auto& added = addition.v3_and_below_topics.emplace_back();
    added.name = "there";
    added.partitions = {PartitionIndex(0)};
    constexpr std::int16_t last_version_of_clients = 3;
    const auto refused = ask(addition, last_version_of_clients);
    EXPECT_EQ(refused.results_by_topic_v3_and_below.at(0).results_by_partition.at(0).partition_error_code,
              ErrorCode::transactional_id_authorization_failed);
    EXPECT_EQ(asked(), Asked{"write transactional id t"});
    addition = {};
    addition.transactions.emplace_back().transactional_id = "t";
    EXPECT_EQ(ask(addition).error_code, ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(asked(), Asked{"cluster action cluster kafka-cluster"});

    EXPECT_TRUE(ask(protocol::ListTransactionsRequest()).transaction_states.empty());
    protocol::DescribeTransactionsRequest describe;
    describe.transactional_ids = {"t"};
    EXPECT_EQ(ask(describe).transaction_states.at(0).error_code, ErrorCode::transactional_id_authorization_failed);
    EXPECT_EQ(asked(), Asked{"describe transactional id t"});
}

void Authorization::ask_about_the_cluster() {
    const auto expect_refusal = [&](const auto& request, const std::string& operation) {
        EXPECT_EQ(ask(request).error_code, ErrorCode::cluster_authorization_failed) << request.message_name;
        EXPECT_EQ(asked(), Asked{operation + " cluster kafka-cluster"}) << request.message_name;
    };
    expect_refusal(protocol::DescribeQuorumRequest(), "describe");
    expect_refusal(protocol::DescribeLogDirsRequest(), "describe");
    protocol::DescribeMirrorsRequest mirrors;
    expect_refusal(mirrors, "describe");
    mirrors.action = 1;
    expect_refusal(mirrors, "alter");
    expect_refusal(protocol::DescribeAclsRequest(), "describe");
    expect_refusal(protocol::DescribeUserScramCredentialsRequest(), "describe");
    expect_refusal(protocol::ListConfigResourcesRequest(), "describe configs");
    expect_refusal(protocol::DescribeClientQuotasRequest(), "describe configs");
    expect_refusal(protocol::ElectLeadersRequest(), "alter");
    expect_refusal(protocol::UpdateFeaturesRequest(), "alter");
    expect_refusal(protocol::AddRaftVoterRequest(), "alter");
    expect_refusal(protocol::RemoveRaftVoterRequest(), "alter");
    expect_refusal(protocol::UnregisterControllerRequest(), "alter");
    expect_refusal(protocol::AlterPartitionReassignmentsRequest(), "alter");
    expect_refusal(protocol::ListPartitionReassignmentsRequest(), "describe");
    protocol::UnregisterBrokerRequest unregister;
    for (const NodeId broker : {NodeId(1), NodeId(7)}) {
        unregister.broker_id = broker;
        expect_refusal(unregister, "alter");
    }
    protocol::WriteTxnMarkersRequest markers;
    auto& marked = markers.markers.emplace_back().topics.emplace_back();
    marked.name = "there";
    marked.partition_indexes = {PartitionIndex(0)};
    EXPECT_EQ(ask(markers).markers.at(0).topics.at(0).partitions.at(0).error_code,
              ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(asked(), (Asked{"alter cluster kafka-cluster", "cluster action cluster kafka-cluster"}));
    protocol::AlterReplicaLogDirsRequest move;
    move.dirs.emplace_back().topics.push_back({.name = "there", .partitions = {PartitionIndex(0)}});
    EXPECT_EQ(ask(move).results.at(0).partitions.at(0).error_code, ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(asked(), Asked{"alter cluster kafka-cluster"});
    protocol::AlterUserScramCredentialsRequest credentials;
    credentials.deletions.emplace_back();
    EXPECT_EQ(ask(credentials).results.at(0).error_code, ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(asked(), Asked{"alter cluster kafka-cluster"});
    protocol::AlterClientQuotasRequest quotas;
    quotas.entries.emplace_back();
    EXPECT_EQ(ask(quotas).entries.at(0).error_code, ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(asked(), Asked{"alter configs cluster kafka-cluster"});

    protocol::CreateAclsRequest creation;
    creation.creations.emplace_back();
    EXPECT_EQ(ask(creation).results.at(0).error_code, ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(asked(), Asked{"alter cluster kafka-cluster"});
    protocol::DeleteAclsRequest deletion;
    deletion.filters.emplace_back();
    EXPECT_EQ(ask(deletion).filter_results.at(0).error_code, ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(asked(), Asked{"alter cluster kafka-cluster"});
}

void Authorization::ask_as_another_node() {
    const auto expect_state_refusal = [&](auto request) {
        request.topics.emplace_back().partitions.emplace_back();
        EXPECT_EQ(ask(request).results.at(0).partitions.at(0).error_code, ErrorCode::cluster_authorization_failed);
        EXPECT_EQ(asked(), Asked{"cluster action cluster kafka-cluster"}) << request.message_name;
    };
    expect_state_refusal(protocol::InitializeShareGroupStateRequest());
    expect_state_refusal(protocol::ReadShareGroupStateRequest());
    expect_state_refusal(protocol::WriteShareGroupStateRequest());
    expect_state_refusal(protocol::DeleteShareGroupStateRequest());
    expect_state_refusal(protocol::ReadShareGroupStateSummaryRequest());
    serving_.use_listener("CONTROLLER");
    const auto expect_refusal = [&](const auto&... requests) {
        const auto each = [&](const auto& request) {
            EXPECT_EQ(ask(request).error_code, ErrorCode::cluster_authorization_failed) << request.message_name;
            EXPECT_EQ(asked(), Asked{"cluster action cluster kafka-cluster"}) << request.message_name;
        };
        (each(requests), ...);
    };
    expect_refusal(protocol::VoteRequest(), protocol::BeginQuorumEpochRequest(), protocol::EndQuorumEpochRequest(),
                   protocol::FetchRequest(), protocol::FetchSnapshotRequest(), protocol::UpdateRaftVoterRequest(),
                   protocol::BrokerRegistrationRequest(), protocol::BrokerHeartbeatRequest(),
                   protocol::ControllerRegistrationRequest(), protocol::AllocateProducerIdsRequest(),
                   protocol::AlterPartitionRequest(), protocol::AssignReplicasToDirsRequest(),
                   protocol::EnvelopeRequest());
    EXPECT_EQ(ask(protocol::DescribeClusterRequest()).error_code, ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(asked(), Asked{"alter cluster kafka-cluster"});
    serving_.use_listener("PLAINTEXT");
}

void Authorization::ask_for_what_is_off() {
    const auto expect_error = [&](ErrorCode error, const auto& request) {
        EXPECT_EQ(ask(request).error_code, error) << request.message_name;
        EXPECT_EQ(asked(), Asked{}) << request.message_name;
    };
    expect_error(ErrorCode::illegal_sasl_state, protocol::SaslHandshakeRequest());
    expect_error(ErrorCode::illegal_sasl_state, protocol::SaslAuthenticateRequest());
    expect_error(ErrorCode::delegation_token_request_not_allowed, protocol::CreateDelegationTokenRequest());
    expect_error(ErrorCode::delegation_token_request_not_allowed, protocol::RenewDelegationTokenRequest());
    expect_error(ErrorCode::delegation_token_request_not_allowed, protocol::ExpireDelegationTokenRequest());
    expect_error(ErrorCode::delegation_token_request_not_allowed, protocol::DescribeDelegationTokenRequest());
    expect_error(ErrorCode::unsupported_version, protocol::GetTelemetrySubscriptionsRequest());
    expect_error(ErrorCode::unsupported_version, protocol::PushTelemetryRequest());
}

void Authorization::ask_for_share_groups() {
    const auto expect_denial = [&](auto request, const std::string& right) {
        request.group_id = protocol::Text("g");
        EXPECT_EQ(ask(request).error_code, ErrorCode::group_authorization_failed) << request.message_name;
        EXPECT_EQ(asked(), Asked{right + " group g"}) << request.message_name;
    };
    expect_denial(protocol::ShareGroupHeartbeatRequest(), "read");
    expect_denial(protocol::ShareFetchRequest(), "read");
    expect_denial(protocol::ShareAcknowledgeRequest(), "read");
    expect_denial(protocol::AlterShareGroupOffsetsRequest(), "read");
    expect_denial(protocol::DeleteShareGroupOffsetsRequest(), "delete");
    const auto expect_error_of_group = [&](auto request) {
        if constexpr (requires { request.group_ids; }) {
            request.group_ids = {"g"};
        } else {
            request.groups.emplace_back().group_id = "g";
        }
        const auto response = ask(request);
        EXPECT_EQ(response.groups.at(0).error_code, ErrorCode::group_authorization_failed) << request.message_name;
        EXPECT_EQ(response.groups.at(0).group_id, "g") << request.message_name;
        EXPECT_EQ(asked(), Asked{"describe group g"}) << request.message_name;
    };
    expect_error_of_group(protocol::ShareGroupDescribeRequest());
    expect_error_of_group(protocol::DescribeShareGroupOffsetsRequest());
}

TEST_F(Authorization, EachApiAsksForWhatApacheKafkaAsksFor) {
    for (const std::string name : {"there", "nowhere"}) {
        protocol::ProduceRequest produce;
        produce.acks = 1;
        auto& produced = produce.topic_data.emplace_back();
        produced.name = protocol::Text(name);
        produced.partition_data.emplace_back();
        EXPECT_EQ(ask(produce, last_version_with_names).responses.at(0).partition_responses.at(0).error_code,
                  ErrorCode::topic_authorization_failed);
        EXPECT_EQ(asked(), Asked{"write topic " + name});

        protocol::FetchRequest fetch;
        fetch.max_bytes = 1000;
        auto& fetched = fetch.topics.emplace_back();
        fetched.topic = protocol::Text(name);
        fetched.partitions.emplace_back();
        EXPECT_EQ(ask(fetch, last_version_with_names).responses.at(0).partitions.at(0).error_code,
                  ErrorCode::topic_authorization_failed);
        EXPECT_EQ(asked(), Asked{"read topic " + name});
        fetch.replica_id = NodeId(1);
        EXPECT_EQ(ask(fetch, last_version_with_names).responses.at(0).partitions.at(0).error_code,
                  ErrorCode::topic_authorization_failed);
        EXPECT_EQ(asked(), Asked{"cluster action cluster kafka-cluster"});

        auto offsets = about_topic<protocol::ListOffsetsRequest>(name);
        offsets.topics[0].partitions.emplace_back();
        EXPECT_EQ(ask(offsets).topics.at(0).partitions.at(0).error_code, ErrorCode::topic_authorization_failed);
        EXPECT_EQ(asked(), Asked{"describe topic " + name});

        auto records = about_topic<protocol::DeleteRecordsRequest>(name);
        records.topics[0].partitions.emplace_back();
        EXPECT_EQ(ask(records).topics.at(0).partitions.at(0).error_code, ErrorCode::topic_authorization_failed);
        EXPECT_EQ(asked(), Asked{"delete topic " + name});

        protocol::OffsetForLeaderEpochRequest epochs;
        auto& asked_epochs = epochs.topics.emplace_back();
        asked_epochs.topic = protocol::Text(name);
        asked_epochs.partitions.emplace_back();
        EXPECT_EQ(ask(epochs).topics.at(0).partitions.at(0).error_code, ErrorCode::topic_authorization_failed);
        EXPECT_EQ(asked(), (Asked{"cluster action cluster kafka-cluster", "describe topic " + name}));

        protocol::MetadataRequest metadata;
        metadata.topics.emplace().emplace_back().name = protocol::Text(name);
        metadata.allow_auto_topic_creation = true;
        const auto described = ask(metadata);
        EXPECT_EQ(described.topics.at(0).error_code, ErrorCode::topic_authorization_failed);
        EXPECT_EQ(described.topics.at(0).name->view(), name);
        EXPECT_EQ(asked(), Asked{"describe topic " + name});

        auto producers = about_topic<protocol::DescribeProducersRequest>(name);
        producers.topics[0].partition_indexes = {PartitionIndex(0)};
        EXPECT_EQ(ask(producers).topics.at(0).partitions.at(0).error_code, ErrorCode::topic_authorization_failed);
        EXPECT_EQ(asked(), Asked{"read topic " + name});

        auto partitions = about_topic<protocol::DescribeTopicPartitionsRequest>(name);
        EXPECT_EQ(ask(partitions).topics.at(0).error_code, ErrorCode::topic_authorization_failed);
        EXPECT_EQ(asked(), Asked{"describe topic " + name});

        auto creation = about_topic<protocol::CreateTopicsRequest>(name);
        creation.topics[0].num_partitions = creation.topics[0].replication_factor = 1;
        EXPECT_EQ(ask(creation).topics.at(0).error_code, ErrorCode::topic_authorization_failed);
        EXPECT_EQ(asked(), (Asked{"create cluster kafka-cluster", "create topic " + name}));

        auto more = about_topic<protocol::CreatePartitionsRequest>(name);
        more.topics[0].count = 2;
        EXPECT_EQ(ask(more).results.at(0).error_code, ErrorCode::topic_authorization_failed);
        EXPECT_EQ(asked(), Asked{"alter topic " + name});

        protocol::DeleteTopicsRequest deletion;
        deletion.topics.emplace_back().name = protocol::Text(name);
        EXPECT_EQ(ask(deletion).responses.at(0).error_code, ErrorCode::topic_authorization_failed);
        EXPECT_TRUE(asked().contains("delete topic " + name) || asked().contains("describe topic " + name));
    }
    EXPECT_NE(serving_.find_topic("there"), nullptr);

    struct Resource {
        metadata::ResourceType type;
        std::string name;
        std::string told;  ///< as the authorizer is asked
        ErrorCode error;
    };
    for (const Resource& resource :
         {Resource{metadata::ResourceType::topic, "there", "topic there", ErrorCode::topic_authorization_failed},
          Resource{metadata::ResourceType::broker, "1", "cluster kafka-cluster",
                   ErrorCode::cluster_authorization_failed},
          Resource{metadata::ResourceType::broker, "", "cluster kafka-cluster",
                   ErrorCode::cluster_authorization_failed},
          Resource{metadata::ResourceType::group, "g", "group g", ErrorCode::group_authorization_failed}}) {
        const auto name_it = [&resource](auto& asked_for) {
            asked_for.resource_type = static_cast<std::int8_t>(resource.type);
            asked_for.resource_name = protocol::Text(resource.name);
        };
        protocol::DescribeConfigsRequest describe;
        name_it(describe.resources.emplace_back());
        EXPECT_EQ(ask(describe).results.at(0).error_code, resource.error);
        EXPECT_EQ(asked(), Asked{"describe configs " + resource.told});
        protocol::AlterConfigsRequest alter;
        name_it(alter.resources.emplace_back());
        EXPECT_EQ(ask(alter).responses.at(0).error_code, resource.error);
        EXPECT_EQ(asked(), Asked{"alter configs " + resource.told});
        protocol::IncrementalAlterConfigsRequest incremental;
        name_it(incremental.resources.emplace_back());
        EXPECT_EQ(ask(incremental).responses.at(0).error_code, resource.error);
        EXPECT_EQ(asked(), Asked{"alter configs " + resource.told});
    }

    protocol::InitProducerIdRequest idempotent;
    idempotent.transactional_id.reset();
    EXPECT_EQ(ask(idempotent).error_code, ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(asked(), (Asked{"idempotent write cluster kafka-cluster", "write any topic"}));

    protocol::FindCoordinatorRequest find;
    find.coordinator_keys = {"k"};
    EXPECT_EQ(ask(find).coordinators.at(0).error_code, ErrorCode::group_authorization_failed);
    EXPECT_EQ(asked(), Asked{"describe group k"});
    find.key_type = 1;
    EXPECT_EQ(ask(find).coordinators.at(0).error_code, ErrorCode::transactional_id_authorization_failed);
    EXPECT_EQ(asked(), Asked{"describe transactional id k"});

    ask_about_groups();
    ask_about_transactions();
    ask_about_the_cluster();
    ask_for_what_is_off();
    ask_for_share_groups();
    // These tell what every client needs to begin with.
    EXPECT_EQ(ask(protocol::DescribeClusterRequest()).error_code, ErrorCode::none);
    EXPECT_EQ(asked(), Asked{});
    protocol::ApiVersionsRequest versions;
    versions.client_software_name = versions.client_software_version = "x";
    EXPECT_EQ(ask(versions).error_code, ErrorCode::none);
    EXPECT_EQ(asked(), Asked{});

    EXPECT_EQ(ask(protocol::DescribeBalanceRequest()).error_code, ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(asked(), Asked{"describe cluster kafka-cluster"});

    EXPECT_EQ(ask(protocol::DescribeClientsRequest()).error_code, ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(asked(), Asked{"describe cluster kafka-cluster"});

    protocol::DescribeLagRequest lag;
    lag.group_ids.emplace_back(std::string("g"));
    EXPECT_EQ(ask(lag).groups.at(0).error_code, ErrorCode::group_authorization_failed);
    EXPECT_EQ(asked(), Asked{"describe group g"});

    EXPECT_EQ(ask(protocol::DescribePositionsRequest()).error_code, ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(asked(), Asked{"cluster action cluster kafka-cluster"});

    EXPECT_EQ(ask(protocol::DescribeStandingRequest{.include_logs = true}).error_code,
              ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(asked(), Asked{"describe cluster kafka-cluster"});

    EXPECT_EQ(ask(protocol::BackUpRecordsRequest()).error_code, ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(asked(), Asked{"cluster action cluster kafka-cluster"});
    EXPECT_EQ(ask(protocol::ReportSyncedRequest()).error_code, ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(ask(protocol::RestoreRecordsRequest()).error_code, ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(asked(), Asked{"cluster action cluster kafka-cluster"});

    // It leaves out the topics that the client may not describe. This node has no tiered ones.
    EXPECT_TRUE(ask(protocol::DescribeRemoteLogsRequest()).replicas.empty());
    EXPECT_EQ(asked(), Asked{});

    ask_as_another_node();

    for (const ServedApi& api : served_apis())
        EXPECT_TRUE(covered_.contains(api.key)) << protocol::find_api(api.key)->name << " is not in this table";
}

TEST_F(Authorization, ByIdStrangersLearnNoName) {
    protocol::MetadataRequest metadata;
    metadata.topics.emplace().emplace_back().topic_id = id();
    const auto described = ask(metadata);
    EXPECT_EQ(described.topics.at(0).error_code, ErrorCode::topic_authorization_failed);
    EXPECT_FALSE(described.topics.at(0).name);
    EXPECT_EQ(described.topics.at(0).topic_id, id());

    protocol::DeleteTopicsRequest deletion;
    deletion.topics.emplace_back().topic_id = id();
    const auto deleted = ask(deletion);
    EXPECT_EQ(deleted.responses.at(0).error_code, ErrorCode::topic_authorization_failed);
    EXPECT_FALSE(deleted.responses.at(0).name);
}

TEST_F(Authorization, UnknownTopicIdDoesNotReachTheController) {
    protocol::DeleteTopicsRequest deletion;
    deletion.topics.resize(2);
    // The controller would reject the repeated id with INVALID_REQUEST.
    deletion.topics[0].topic_id = deletion.topics[1].topic_id = Uuid::from_halves(7, 7);
    EXPECT_EQ(ask(deletion).responses.at(0).error_code, ErrorCode::unknown_topic_id);
}

TEST_F(Authorization, MetadataTakesNoIdsBeforeVersion12) {
    protocol::MetadataRequest metadata;
    auto& topics = metadata.topics.emplace();
    topics.emplace_back().topic_id = id();
    topics.back().name = "x";
    topics.emplace_back().name = "there";
    for (const std::int16_t version : {10, 11}) {
        const auto described = ask(metadata, version);
        ASSERT_EQ(described.topics.size(), 2U);
        for (const auto& topic : described.topics) EXPECT_EQ(topic.error_code, ErrorCode::invalid_request);
    }
}

}  // namespace
}  // namespace moldau::api
