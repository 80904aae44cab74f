#include "cluster.h"

namespace moldau::controller {
namespace {

using namespace protocol;

class Reassignments : public testing::Test {
 protected:
    void SetUp() override {
        for (const std::int32_t id : {1, 2, 3, 4, 5}) cluster_.start_broker(id);
        cluster_.create_topic_on("events", {{1, 2, 3}, {1, 2, 3}});
    }

    /// Without `replicas`, cancels the reassignment.
    static AlterPartitionReassignmentsRequest request(std::optional<std::vector<std::int32_t>> replicas,
                                                      std::int32_t partition = 0) {
        AlterPartitionReassignmentsRequest result;
        auto& topic = result.topics.emplace_back();
        topic.name = "events";
        auto& wanted = topic.partitions.emplace_back();
        wanted.partition_index = PartitionIndex(partition);
        wanted.replicas.reset();
        if (replicas) wanted.replicas = nodes(*replicas);
        return result;
    }
    ErrorCode send(const AlterPartitionReassignmentsRequest& sent) {
        return cluster_.send(sent).responses.at(0).partitions.at(0).error_code;
    }
    ErrorCode reassign(std::vector<std::int32_t> replicas) { return send(request(std::move(replicas))); }
    ErrorCode cancel() { return send(request(std::nullopt)); }
    const metadata::Partition& partition() { return cluster_.partition("events", 0); }
    void expect_replicas(const std::vector<std::int32_t>& replicas, const std::vector<std::int32_t>& adding,
                         const std::vector<std::int32_t>& removing) {
        EXPECT_EQ(partition().replicas, nodes(replicas));
        EXPECT_EQ(partition().adding_replicas, nodes(adding));
        EXPECT_EQ(partition().removing_replicas, nodes(removing));
        ASSERT_EQ(partition().directories.size(), replicas.size());
        for (std::size_t i = 0; i < replicas.size(); ++i)
            EXPECT_EQ(partition().directories[i], Cluster::directory(replicas[i]));
    }

    Cluster cluster_;
};

TEST_F(Reassignments, NewReplicasJoinFirstAndOldOnesLeaveOnceTheyAreInSync) {
    EXPECT_EQ(reassign({4, 2, 3}), ErrorCode::none);
    expect_replicas({4, 1, 2, 3}, {4}, {1});
    EXPECT_EQ(partition().leader, NodeId(1));
    EXPECT_EQ(partition().leader_epoch, LeaderEpoch(0));

    const auto completed = cluster_.change_isr("events", 0, {1, 2, 3, 4});
    EXPECT_EQ(completed.error_code, ErrorCode::new_leader_elected);
    expect_replicas({4, 2, 3}, {}, {});
    EXPECT_EQ(partition().isr, nodes({2, 3, 4}));
    EXPECT_EQ(partition().leader, NodeId(4));
}

TEST_F(Reassignments, LeaderThatStaysLearnsTheNewEpoch) {
    reassign({1, 2, 4});
    const auto completed = cluster_.change_isr("events", 0, {1, 2, 3, 4});
    EXPECT_EQ(completed.error_code, ErrorCode::none);
    EXPECT_EQ(completed.leader_id, NodeId(1));
    EXPECT_EQ(completed.leader_epoch, LeaderEpoch(1)) << "broker 3 must not be counted any more";
    EXPECT_EQ(completed.isr, nodes({1, 2, 4}));
}

TEST_F(Reassignments, PartitionNamedTwiceGetsTheLastTarget) {
    auto twice = request({{4, 5}});
    twice.topics.push_back(request({{3, 2, 1}}).topics.front());
    EXPECT_EQ(send(twice), ErrorCode::none);
    expect_replicas({3, 2, 1}, {}, {});
    cluster_.controller().check_invariants();
}

TEST_F(Reassignments, RemovedReplicaIsNoEligibleLeader) {
    cluster_.use_eligible_leaders();
    cluster_.change_isr("events", 0, {1, 2});
    EXPECT_EQ(reassign({1, 3}), ErrorCode::none);
    cluster_.set_topic_config("events", "min.insync.replicas", "3");
    EXPECT_EQ(cluster_.change_isr("events", 0, {1, 2, 3}).error_code, ErrorCode::none);
    expect_replicas({1, 3}, {}, {});
    EXPECT_TRUE(partition().elr.empty());
}

TEST_F(Reassignments, NewOrderIsInForceAtOnce) {
    EXPECT_EQ(reassign({3, 2, 1}), ErrorCode::none);
    expect_replicas({3, 2, 1}, {}, {});
    EXPECT_EQ(partition().leader, NodeId(1));
    EXPECT_EQ(partition().leader_epoch, LeaderEpoch(0));
}

TEST_F(Reassignments, FewerReplicasWaitUntilThoseThatStayAreInSync) {
    cluster_.change_isr("events", 0, {1, 2});
    reassign({1, 3});
    expect_replicas({1, 2, 3}, {}, {2});
    EXPECT_EQ(cluster_.change_isr("events", 0, {1, 2, 3}).error_code, ErrorCode::none);
    expect_replicas({1, 3}, {}, {});
}

TEST_F(Reassignments, ReplicaThatStaysOutOfSyncDelaysNothing) {
    cluster_.change_isr("events", 0, {1, 2});
    reassign({4, 2, 3});
    cluster_.change_isr("events", 0, {1, 2, 4});
    expect_replicas({4, 2, 3}, {}, {});
    EXPECT_EQ(partition().isr, nodes({2, 4}));
}

TEST_F(Reassignments, CancelReturnsToTheOriginalReplicas) {
    EXPECT_EQ(cancel(), ErrorCode::no_reassignment_in_progress);
    reassign({4, 5});
    cluster_.change_isr("events", 0, {1, 2, 3, 4});
    EXPECT_EQ(cancel(), ErrorCode::none);
    expect_replicas({1, 2, 3}, {}, {});
    EXPECT_EQ(partition().isr, nodes({1, 2, 3}));
    EXPECT_EQ(partition().leader_epoch, LeaderEpoch(1));
}

TEST_F(Reassignments, CancelKeepsTheOrderOfTheOriginalReplicas) {
    const std::vector<std::vector<std::int32_t>> targets{{4, 2, 3}, {2, 3, 4}, {3, 4, 5}, {4, 1, 3}, {2, 4}, {5, 4, 1}};
    for (const std::vector<std::int32_t>& target : targets) {
        EXPECT_EQ(reassign(target), ErrorCode::none);
        EXPECT_EQ(cancel(), ErrorCode::none);
        expect_replicas({1, 2, 3}, {}, {});
    }
    reassign({3, 2, 4});
    cancel();
    expect_replicas({1, 3, 2}, {}, {});
}

TEST_F(Reassignments, CancelThatWouldLoseRecordsNeedsUncleanElections) {
    reassign({4, 5});
    cluster_.change_isr("events", 0, {1, 4});
    cluster_.fence(1);
    ASSERT_EQ(partition().isr, nodes({4}));
    EXPECT_EQ(cancel(), ErrorCode::invalid_replica_assignment);
    cluster_.set_topic_config("events", "unclean.leader.election.enable", "true");
    EXPECT_EQ(cancel(), ErrorCode::none);
    expect_replicas({1, 2, 3}, {}, {});
    EXPECT_EQ(partition().leader, NodeId(2));
    EXPECT_EQ(partition().isr, nodes({2}));
}

TEST_F(Reassignments, NextOneReplacesTheRunningOne) {
    reassign({1, 2, 4});
    EXPECT_EQ(reassign({1, 2, 4, 5}), ErrorCode::none);
    expect_replicas({1, 2, 4, 5, 3}, {4, 5}, {3});
    EXPECT_EQ(reassign({1, 2, 3}), ErrorCode::none);
    expect_replicas({1, 2, 3}, {}, {});
}

TEST_F(Reassignments, InvalidOnesAreRefused) {
    EXPECT_EQ(reassign({}), ErrorCode::invalid_replica_assignment);
    EXPECT_EQ(reassign({1, 1}), ErrorCode::invalid_replica_assignment);
    EXPECT_EQ(reassign({1, 9}), ErrorCode::invalid_replica_assignment);
    EXPECT_EQ(send(request({{1, 2}}, 7)), ErrorCode::unknown_topic_or_partition);
    auto same_factor = request({{1, 2}});
    same_factor.allow_replication_factor_change = false;
    EXPECT_EQ(send(same_factor), ErrorCode::invalid_replication_factor);
    EXPECT_TRUE(cluster_.last_records.empty());
}

TEST_F(Reassignments, AreListedWhileTheyRun) {
    reassign({1, 2, 4});
    ListPartitionReassignmentsRequest all;
    all.topics.reset();
    const auto listed = cluster_.send(all);
    ASSERT_EQ(listed.topics.size(), 1U);
    ASSERT_EQ(listed.topics[0].partitions.size(), 1U);
    EXPECT_EQ(listed.topics[0].partitions[0].adding_replicas, nodes({4}));
    EXPECT_EQ(listed.topics[0].partitions[0].removing_replicas, nodes({3}));
    EXPECT_EQ(listed.topics[0].partitions[0].replicas, nodes({1, 2, 4, 3}));

    ListPartitionReassignmentsRequest others;
    others.topics = {{"events", {PartitionIndex(1), PartitionIndex(9)}}, {"unknown", {PartitionIndex(0)}}};
    EXPECT_TRUE(cluster_.send(others).topics.empty());
    others.topics->push_back({"events", {PartitionIndex(0)}});
    EXPECT_EQ(cluster_.send(others), listed);
}

}  // namespace
}  // namespace moldau::controller
