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

}  // namespace
}  // namespace moldau::controller
