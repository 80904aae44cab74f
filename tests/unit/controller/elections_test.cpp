#include "cluster.h"

namespace moldau::controller {
namespace {

using protocol::ElectLeadersRequest;
using protocol::ErrorCode;

constexpr std::int8_t preferred = 0;
constexpr std::int8_t unclean = 1;

class Elections : public testing::Test {
 protected:
    /// One partition on brokers 1, 2 and 3, of which `gone` stop in turn.
    void begin(std::initializer_list<std::int32_t> gone) {
        for (const std::int32_t id : {1, 2, 3}) cluster_.start_broker(id);
        cluster_.create_topic_on("topic", {{1, 2, 3}});
        for (const std::int32_t id : gone) cluster_.fence(id);
    }
    const metadata::Partition& partition() { return cluster_.partition("topic", 0); }
    void unfence(std::int32_t id) { ASSERT_FALSE(cluster_.send(cluster_.heartbeat_of(id)).is_fenced); }
    Records balance() {
        Scan scan;
        Records records = cluster_.controller().balance_leaders(cluster_.context(), scan);
        cluster_.append(records);
        return records;
    }
    Records elect_missing() {
        Scan scan;
        Records records = cluster_.controller().elect_missing_leaders(scan);
        cluster_.append(records);
        return records;
    }
    ErrorCode elect(std::int8_t type, std::int32_t index = 0) {
        ElectLeadersRequest request;
        request.election_type = type;
        request.topic_partitions->push_back({"topic", {PartitionIndex(index)}});
        return cluster_.send(request).replica_election_results.at(0).partition_result.at(0).error_code;
    }

    Cluster cluster_;
};

TEST_F(Elections, ThePreferredReplicaLeadsAgainOnceItIsInSync) {
    begin({1});
    ASSERT_EQ(partition().leader, NodeId(2));
    EXPECT_EQ(elect(preferred), ErrorCode::preferred_leader_not_available);
    cluster_.send(cluster_.heartbeat_of(1));
    EXPECT_EQ(elect(preferred), ErrorCode::preferred_leader_not_available) << "it is alive and not in sync";
    cluster_.change_isr("topic", 0, {2, 3, 1});
    EXPECT_EQ(elect(preferred), ErrorCode::none);
    EXPECT_EQ(partition().leader, NodeId(1));
    EXPECT_EQ(partition().isr.size(), 3U);
}

TEST_F(Elections, LeadershipDoesNotGoToABrokerThatMayBeGone) {
    begin({1});
    cluster_.send(cluster_.heartbeat_of(1));
    cluster_.change_isr("topic", 0, {2, 3, 1});
    cluster_.now_ms += 5'000;  // more than half of a session
    EXPECT_TRUE(balance().empty());
    cluster_.send(cluster_.heartbeat_of(1));
    EXPECT_EQ(balance().size(), 1U);
    EXPECT_EQ(partition().leader, NodeId(1));
}

TEST_F(Elections, MovedBrokerLeadsOnlyIfNoOtherCan) {
    begin({});
    cluster_.controller().set_moved_brokers({NodeId(2)});
    auto stopping = cluster_.heartbeat_of(1);
    stopping.want_shut_down = true;
    cluster_.send(stopping);
    EXPECT_EQ(partition().leader, NodeId(3));
    cluster_.fence(3);
    EXPECT_EQ(partition().leader, NodeId(2));
}

TEST_F(Elections, RequestedElectionWaitsForMovedBroker) {
    begin({1});
    unfence(1);
    cluster_.change_isr("topic", 0, {2, 3, 1});
    cluster_.controller().set_moved_brokers({NodeId(1)});
    EXPECT_EQ(elect(preferred), ErrorCode::preferred_leader_not_available);
    cluster_.controller().set_moved_brokers({});
    EXPECT_EQ(elect(preferred), ErrorCode::none);
}

TEST_F(Elections, NothingIsElectedWhereTheRightReplicaLeads) {
    begin({});
    EXPECT_EQ(elect(preferred), ErrorCode::election_not_needed);
    EXPECT_EQ(elect(unclean), ErrorCode::election_not_needed);
    EXPECT_EQ(elect(7), ErrorCode::invalid_request);
    EXPECT_EQ(elect(preferred, 9), ErrorCode::unknown_topic_or_partition);
    ElectLeadersRequest all;
    all.topic_partitions.reset();
    EXPECT_TRUE(cluster_.send(all).replica_election_results.at(0).partition_result.empty());
    EXPECT_TRUE(cluster_.last_records.empty());
}

TEST_F(Elections, AnUncleanElectionTakesAReplicaThatIsNotInSync) {
    begin({1, 2, 3});
    ASSERT_EQ(partition().leader, no_node);
    EXPECT_EQ(elect(unclean), ErrorCode::eligible_leaders_not_available);
    cluster_.send(cluster_.heartbeat_of(1));
    ASSERT_EQ(partition().leader, no_node) << "3 was the last in sync";
    EXPECT_EQ(elect(unclean), ErrorCode::none);
    EXPECT_EQ(partition().leader, NodeId(1));
    EXPECT_EQ(partition().isr, std::vector{NodeId(1)});
    EXPECT_EQ(partition().leader_recovery_state, metadata::LeaderRecoveryState::recovering);
}

TEST_F(Elections, FirstReplicaInSyncTakesOver) {
    begin({});
    cluster_.change_isr("topic", 0, {1, 3});
    cluster_.fence(1);
    EXPECT_EQ(partition().leader, NodeId(3));
    EXPECT_EQ(partition().isr, nodes({3}));
    EXPECT_EQ(partition().leader_epoch, LeaderEpoch(1));
}

TEST_F(Elections, ReplicaOutOfSyncTakesOverOnlyIfTheTopicAllowsIt) {
    begin({2, 3});
    unfence(2);
    cluster_.set_topic_config("topic", "unclean.leader.election.enable", "true");
    cluster_.fence(1);
    EXPECT_EQ(partition().leader, NodeId(2));
    EXPECT_EQ(partition().isr, nodes({2}));
    EXPECT_EQ(partition().leader_recovery_state, metadata::LeaderRecoveryState::recovering);
}

TEST_F(Elections, MissingLeadersAreElectedOnceTheTopicAllowsIt) {
    begin({2, 3, 1});
    unfence(2);
    EXPECT_TRUE(elect_missing().empty());
    cluster_.set_topic_config("topic", "unclean.leader.election.enable", "true");
    EXPECT_EQ(elect_missing().size(), 1U);
    EXPECT_EQ(partition().leader, NodeId(2));
    EXPECT_TRUE(elect_missing().empty());
}

TEST_F(Elections, BalancingReturnsTheLeadershipToThePreferredReplica) {
    begin({1});
    unfence(1);
    EXPECT_TRUE(balance().empty()) << "it is not in sync";
    cluster_.change_isr("topic", 0, {2, 3, 1});
    EXPECT_EQ(balance().size(), 1U);
    EXPECT_EQ(partition().leader, NodeId(1));
    EXPECT_EQ(partition().leader_epoch, LeaderEpoch(2));
    EXPECT_TRUE(balance().empty());
}

TEST_F(Elections, ManyPartitionsAreBalancedInSeveralSteps) {
    begin({});
    cluster_.create_topic_on("large", std::vector<std::vector<std::int32_t>>(1'200, {1, 2}));
    cluster_.fence(1);
    unfence(1);
    for (std::int32_t index = 0; index < 1'200; ++index) cluster_.change_isr("large", index, {2, 1});
    std::vector<std::size_t> steps;
    do steps.push_back(balance().size());
    while (steps.back() > 0);
    EXPECT_EQ(steps, (std::vector<std::size_t>{499, 499, 202, 0})) << "500 visits each, one of them in the other topic";
}

}  // namespace
}  // namespace moldau::controller
