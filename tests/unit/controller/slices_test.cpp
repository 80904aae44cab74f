#include <gtest/gtest.h>

#include "cluster.h"

namespace moldau::controller {
namespace {

/// Broker 1 has replicas of `own` partitions, among 2,000 of other brokers.
void fill(Cluster& cluster, std::size_t own) {
    for (const std::int32_t id : {1, 2, 3}) cluster.start_broker(id);
    cluster.create_topic_on("others", std::vector(2'000, std::vector<std::int32_t>{2, 3}));
    cluster.create_topic_on("own", std::vector(own, std::vector<std::int32_t>{1, 2, 3}));
}

Steps fence_first(Cluster& cluster) {
    const BrokerEpoch epoch = cluster.controller().image().find_broker(NodeId(1))->epoch;
    return cluster.controller().fence_dead_broker(NodeId(1), epoch, cluster.context());
}

TEST(ControllerSlices, FencingVisitsOnlyThePartitionsOfTheBroker) {
    Cluster cluster;
    fill(cluster, 10);
    const Slice all = fence_first(cluster).finish();
    EXPECT_EQ(all.records.size(), 11U);
    EXPECT_LT(all.effort, 50U);
}

TEST(ControllerSlices, BalancedClusterCostsNoVisit) {
    Cluster cluster;
    fill(cluster, 10);
    Scan scan;
    EXPECT_TRUE(cluster.controller().balance_leaders(cluster.context(), scan).empty());
    EXPECT_TRUE(scan.is_complete);
    EXPECT_EQ(scan.visits, 0U);
}

TEST(ControllerSlices, FencingThatWasCutIsCompletedByTheNext) {
    for (std::size_t slices = 1; slices < 10; slices += 2) {
        Cluster cluster;
        fill(cluster, 200);
        auto request = cluster.heartbeat_of(1);
        request.want_fence = true;
        protocol::BrokerHeartbeatResponse response;
        Steps steps = cluster.controller().decide(request, response, cluster.context());
        for (std::size_t i = 0; i < slices; ++i) {
            Slice slice;
            ASSERT_TRUE(steps.advance(slice, 20));
            EXPECT_LE(slice.records.size(), 20U);
            cluster.append(slice.records);
            cluster.controller().check_invariants();
        }
        EXPECT_FALSE(cluster.controller().image().find_broker(NodeId(1))->fenced) << "that record comes last";
        cluster.fence(1);
        for (std::int32_t index = 0; index < 200; ++index) {
            EXPECT_EQ(cluster.partition("own", index).leader, NodeId(2));
            EXPECT_EQ(cluster.partition("own", index).leader_epoch, LeaderEpoch(1));
        }
    }
}

TEST(ControllerSlices, PartitionLosesItsLastLeaderOnlyTogetherWithTheFencing) {
    Cluster cluster;
    fill(cluster, 200);
    cluster.create_topic_on("alone", std::vector(50, std::vector<std::int32_t>{1}));
    auto request = cluster.heartbeat_of(1);
    request.want_fence = true;
    protocol::BrokerHeartbeatResponse response;
    Steps steps = cluster.controller().decide(request, response, cluster.context());
    Slice slice;
    while (steps.advance(slice, slice.effort + 20)) {
        if (slice.grouping == Grouping::streamed) cluster.append(std::exchange(slice.records, {}));
        for (std::int32_t index = 0; index < 50; ++index)
            ASSERT_EQ(cluster.partition("alone", index).leader, NodeId(1));
    }
    cluster.append(slice.records);
    EXPECT_EQ(cluster.partition("alone", 0).leader, no_node);
    EXPECT_TRUE(cluster.controller().image().find_broker(NodeId(1))->fenced);
}

TEST(ControllerSlices, DeletionOfManyTopicsTakesManySteps) {
    Cluster cluster;
    cluster.start_broker(1);
    protocol::DeleteTopicsRequest request;
    for (int number = 0; number < 100; ++number) {
        request.topic_names.emplace_back(std::to_string(number));
        cluster.create_topic_on(std::to_string(number), {{1}});
    }
    protocol::DeleteTopicsResponse response;
    Steps steps = cluster.controller().decide(request, response, cluster.context());
    Slice slice;
    EXPECT_TRUE(steps.advance(slice, 150));
    EXPECT_FALSE(steps.advance(slice, 300));
    EXPECT_EQ(slice.records.size(), 100U);
}

TEST(ControllerSlices, StaleBrokersLeaveInOnePassWhereAnotherCanLead) {
    Cluster cluster;
    for (const std::int32_t id : {1, 2, 3}) cluster.start_broker(id);
    cluster.create_topic_on("topic", {{1, 3}, {3, 2}, {1, 2}});
    Context later = cluster.context();
    later.now_ms += 60'000;
    cluster.controller().touch(NodeId(3), cluster.controller().image().find_broker(NodeId(3))->epoch, later.now_ms);
    const Records records = cluster.controller().withdraw_stale_brokers(later).finish().records;
    EXPECT_EQ(records.size(), 2U);
    cluster.append(records);
    EXPECT_EQ(cluster.partition("topic", 0).leader, NodeId(3));
    EXPECT_EQ(cluster.partition("topic", 1).isr, std::vector{NodeId(3)});
    EXPECT_EQ(cluster.partition("topic", 2).leader, NodeId(1));
}

}  // namespace
}  // namespace moldau::controller
