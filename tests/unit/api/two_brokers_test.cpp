// Requests to broker 1 of a cluster whose broker 2 is registered, but never fetches by itself.

#include <gtest/gtest.h>

#include <moldau/metadata/feature_levels.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/messages/add_partitions_to_txn.h>
#include <moldau/protocol/messages/broker_heartbeat.h>
#include <moldau/protocol/messages/broker_registration.h>
#include <moldau/protocol/messages/create_topics.h>
#include <moldau/protocol/messages/end_txn.h>
#include <moldau/protocol/messages/fetch.h>
#include <moldau/protocol/messages/find_coordinator.h>
#include <moldau/protocol/messages/init_producer_id.h>
#include <moldau/protocol/messages/metadata.h>
#include <moldau/protocol/messages/produce.h>

#include "serving_node.h"

namespace moldau::api {
namespace {

using namespace std::chrono_literals;
using protocol::ErrorCode;

class TwoBrokers : public testing::Test {
 protected:
    static constexpr NodeId self{1};
    static constexpr NodeId other{2};
    static constexpr std::int16_t produce_version = 11;
    static constexpr std::int16_t fetch_version = 16;

    void SetUp() override {
        serving_.start_with_topic("single");
        protocol::FindCoordinatorRequest search;  // makes broker 1 the coordinator of all transactions
        search.key_type = 1;
        search.coordinator_keys = {"id"};
        ASSERT_EQ(serving_.ask(search, 4).coordinators.at(0).error_code, ErrorCode::none);
        register_other_broker();
        create("replicated", {self, other});
        create("remote", {other});
    }
    void TearDown() override { serving_.stop(); }

    void register_other_broker() {
        protocol::BrokerRegistrationRequest broker;
        broker.broker_id = other;
        broker.cluster_id = serving_.ask(protocol::MetadataRequest(), 12).cluster_id->owned();
        broker.incarnation_id = Uuid::from_halves(2, 1);
        broker.log_dirs = {Uuid::from_halves(2, 2)};
        broker.rack = "b";
        auto& listener = broker.listeners.emplace_back();
        listener.name = "PLAINTEXT";
        listener.host = "second";
        listener.port = 9094;
        for (const metadata::SupportedFeature& feature : metadata::registered_features())
            broker.features.push_back({.name = protocol::Text(feature.name),
                                       .min_supported_version = feature.min_version,
                                       .max_supported_version = feature.max_version});
        serving_.use_listener("CONTROLLER");
        other_epoch_ = serving_.ask(broker, 4).broker_epoch;
        set_other_fenced(false);
    }
    void set_other_fenced(bool is_fenced) {
        serving_.use_listener("CONTROLLER");
        protocol::BrokerHeartbeatRequest heartbeat;
        heartbeat.broker_id = other;
        heartbeat.broker_epoch = other_epoch_;
        heartbeat.current_metadata_offset = Offset(1'000'000);
        heartbeat.want_fence = is_fenced;
        ASSERT_EQ(serving_.ask(heartbeat, 1).is_fenced, is_fenced);
        serving_.use_listener("PLAINTEXT");
    }
    void create(const std::string& name, const std::vector<NodeId>& replicas) {
        protocol::CreateTopicsRequest request;
        auto& topic = request.topics.emplace_back();
        topic.name = protocol::Text(name);
        topic.num_partitions = topic.replication_factor = -1;
        topic.assignments.push_back({PartitionIndex(0), replicas});
        ASSERT_EQ(serving_.ask(request, 7).topics.at(0).error_code, ErrorCode::none);
    }
    /// The request borrows its records until the next call.
    protocol::ProduceRequest produce_request(const std::vector<std::string>& topics, std::int16_t acks = -1) {
        protocol::BatchBuilder builder({});
        builder.append({.timestamp = Timestamp(1), .value = bytes_of("v")});
        batch_ = builder.finish();
        protocol::ProduceRequest request;
        request.acks = acks;
        request.timeout_ms = 1000;
        for (const std::string& name : topics) {
            auto& topic = request.topic_data.emplace_back();
            topic.name = protocol::Text(name);
            topic.partition_data.emplace_back().records = protocol::Records::borrow(batch_);
        }
        return request;
    }
    /// The request opens a session.
    protocol::FetchRequest fetch_request(const std::vector<std::string>& topics, NodeId replica = no_node) {
        protocol::FetchRequest request;
        request.replica_state.replica_id = replica;
        request.session_epoch = 0;
        for (const std::string& name : topics) {
            auto& topic = request.topics.emplace_back();
            topic.topic_id = serving_.find_topic(name)->id;
            topic.partitions.emplace_back().partition_max_bytes = 1000;
        }
        return request;
    }
    static void expect_hint(const auto& response, const auto& partition) {
        EXPECT_EQ(partition.error_code, ErrorCode::not_leader_or_follower);
        EXPECT_EQ(partition.current_leader.leader_id, other);
        EXPECT_EQ(partition.current_leader.leader_epoch, LeaderEpoch(0));
        ASSERT_EQ(response.node_endpoints.size(), 1U);
        EXPECT_EQ(response.node_endpoints[0].node_id, other);
        EXPECT_EQ(response.node_endpoints[0].host.view(), "second");
        EXPECT_EQ(response.node_endpoints[0].port, 9094);
        EXPECT_EQ(response.node_endpoints[0].rack.value().view(), "b");
    }

    Bytes batch_;
    BrokerEpoch other_epoch_;
    AllowAll authorizer_;
    ServingNode serving_{
        authorizer_,
        {{"max.incremental.fetch.session.cache.slots", "1"}, {"transaction.state.log.num.partitions", "1"}}};
};

TEST_F(TwoBrokers, ProduceWaitsForFollowersUntilItsTimeout) {
    const auto pending = serving_.begin(produce_request({"replicated", "single"}), produce_version);
    serving_.advance(999ms);
    EXPECT_FALSE(*pending);
    serving_.advance(1ms);
    const auto response = serving_.read<protocol::ProduceRequest>(pending, produce_version);
    EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code, ErrorCode::request_timed_out);
    EXPECT_EQ(response.responses.at(1).partition_responses.at(0).error_code, ErrorCode::none);
}

TEST_F(TwoBrokers, ProduceWithoutFollowersWaitsForTheDiskAfterItsTimeout) {
    const auto pending = serving_.begin_with_stalled_disk(produce_request({"single"}), produce_version);
    serving_.advance(2s);
    const auto response = serving_.read<protocol::ProduceRequest>(pending, produce_version);
    EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code, ErrorCode::none);
}

TEST_F(TwoBrokers, MetadataAfterAProduceShowsTheChangeThatEndedItsWait) {
    constexpr std::int16_t version_without_epochs = 4;
    protocol::MetadataRequest all_topics;
    all_topics.topics = std::nullopt;
    ServingNode::Answer next;
    serving_.send(produce_request({"replicated"}), produce_version, [&] {
        serving_.use_listener("PLAINTEXT");
        next = serving_.send(all_topics, version_without_epochs, [] {});
    });
    serving_.advance(1ms);
    ASSERT_EQ(next, nullptr);
    set_other_fenced(true);
    ASSERT_NE(next, nullptr);
    const auto response = serving_.read<protocol::MetadataRequest>(next, version_without_epochs);
    EXPECT_EQ(response.brokers.size(), 1U);
    for (const auto& topic : response.topics) EXPECT_NE(topic.partitions.at(0).leader_id, other) << topic.name->view();
}

TEST_F(TwoBrokers, ProduceToTheWrongBrokerNamesTheLeaderOnce) {
    create("remote-too", {other});
    const auto response = serving_.ask(produce_request({"remote", "remote-too"}), produce_version);
    expect_hint(response, response.responses.at(1).partition_responses.at(0));
}

TEST_F(TwoBrokers, FetchFromTheWrongBrokerNamesTheLeader) {
    const auto response = serving_.ask(fetch_request({"remote"}), fetch_version);
    expect_hint(response, response.responses.at(0).partitions.at(0));
}

TEST_F(TwoBrokers, FollowerGetsASessionThatRotatesWhileConsumersHoldAllSlots) {
    const std::vector<std::string> topics{"replicated", "replicated-too"};
    create(topics[1], {self, other});
    ASSERT_NE(serving_.ask(fetch_request(topics), fetch_version).session_id, 0);
    ASSERT_EQ(serving_.ask(fetch_request(topics), fetch_version).session_id, 0);

    protocol::FetchRequest request = fetch_request(topics, other);
    request.session_id = serving_.ask(request, fetch_version).session_id;
    ASSERT_NE(request.session_id, 0);

    serving_.begin(produce_request(topics, 1), produce_version);
    request.max_bytes = 1;  // one batch for each response
    const auto fetch_segment = [&] {
        ++request.session_epoch;
        return std::get<net::FileSlice>(serving_.begin(request, fetch_version)->value().pieces.at(1)).file;
    };
    const auto first = fetch_segment();
    EXPECT_NE(fetch_segment(), first);
    EXPECT_EQ(fetch_segment(), first);
}

TEST_F(TwoBrokers, OtherBrokerDoesNotWaitForATransactionThatIsEnding) {
    protocol::InitProducerIdRequest init;
    init.transactional_id = "id";
    init.transaction_timeout_ms = 60'000;
    const auto identity = serving_.ask(init, 4);

    protocol::AddPartitionsToTxnRequest addition;
    auto& transaction = addition.transactions.emplace_back();
    transaction.transactional_id = "id";
    transaction.producer_id = identity.producer_id;
    transaction.producer_epoch = identity.producer_epoch;
    transaction.topics.emplace_back().name = "replicated";
    transaction.topics[0].partitions = {PartitionIndex(0)};
    const auto add = [&] {
        const auto response = serving_.ask(addition, 4);
        return response.results_by_transaction.at(0)
            .topic_results.at(0)
            .results_by_partition.at(0)
            .partition_error_code;
    };
    ASSERT_EQ(add(), ErrorCode::none);

    protocol::EndTxnRequest end;
    end.transactional_id = "id";
    end.producer_id = identity.producer_id;
    end.producer_epoch = identity.producer_epoch;
    ASSERT_EQ(serving_.ask(end, 4).error_code, ErrorCode::none);
    EXPECT_EQ(add(), ErrorCode::concurrent_transactions);
}

}  // namespace
}  // namespace moldau::api
