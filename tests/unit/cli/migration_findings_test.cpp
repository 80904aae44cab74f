#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "migration/findings.h"

namespace moldau::cli {
namespace {

class MigrationFindingsTest : public testing::Test {
 protected:
    MigrationFindingsTest() {
        facts.features = {{"metadata.version", {.finalized = 33}}, {"share.version", {.finalized = 1}}};
        for (const NodeId id : all) {
            facts.cluster.brokers[id];
            facts.broker_files[id] = {{"process.roles", "broker"},
                                      {"controller.listener.names", "CONTROLLER"},
                                      {"controller.quorum.bootstrap.servers", "controller:9093"}};
            quorum.replicas.push_back(
                {.node = id, .role = "voter", .last_fetch_age_ms = 0, .caught_up_age_ms = 0, .listeners = {}});
        }
        orders() = {.leader = NodeId(1), .replicas = all, .isr = all, .offline = {}};
        facts.targets.min_insync_replicas["orders"] = 2;
        quorum.leader = NodeId(1);
    }
    PartitionInfo& orders() { return facts.cluster.topics["orders"].partitions[0]; }
    std::string obstacles() const { return fmt::to_string(fmt::join(judge_migration(facts).obstacles, "\n")); }
    std::string objection(int node) const {
        return reason_to_keep_running(NodeId(node), facts.cluster, facts.targets, quorum).value_or("none");
    }

    const std::vector<NodeId> all{NodeId(1), NodeId(2), NodeId(3)};
    MigrationFacts facts;
    Quorum quorum;
};

TEST_F(MigrationFindingsTest, DefaultClusterHasNoObstacles) {
    EXPECT_EQ(obstacles(), "");
    EXPECT_EQ(objection(1), "none");
}

TEST_F(MigrationFindingsTest, EachObstacleIsListed) {
    facts.features["future.version"].finalized = 1;
    facts.broker_files[NodeId(1)]["authorizer.class.name"] = "com.example.Authorizer";
    for (const NodeId id : all) facts.broker_files[id]["principal.builder.class"] = "com.example.Builder";
    facts.tiered_topics = {"archive"};
    for (const char* part : {"downgrade --feature future.version=0", "broker 1: authorizer.class.name",
                             "brokers 1, 2, 3: principal.builder.class", "storage: archive"})
        EXPECT_TRUE(obstacles().contains(part)) << part << " in " << obstacles();
    EXPECT_EQ(judge_migration(facts).obstacles.size(), 4U);
}

TEST_F(MigrationFindingsTest, AssignorInJavaIsAnObstacleAndAReporterIsANote) {
    facts.broker_files[NodeId(1)]["group.consumer.assignors"] = "uniform,com.example.Assignor";
    facts.broker_files[NodeId(1)]["metric.reporters"] = "com.example.Reporter";
    const MigrationFindings findings = judge_migration(facts);
    ASSERT_EQ(findings.obstacles.size(), 1U);
    EXPECT_TRUE(obstacles().starts_with("broker 1: group.consumer.assignors=com.example.Assignor")) << obstacles();
    ASSERT_EQ(findings.notes.size(), 1U);
    EXPECT_TRUE(findings.notes.front().starts_with("metric.reporters=com.example.Reporter"));
}

TEST_F(MigrationFindingsTest, TieringByAivensPluginIsNoObstacle) {
    facts.tiered_topics = {"archive"};
    for (const NodeId id : all)
        facts.broker_files[id]["remote.log.storage.manager.class.name"] =
            "io.aiven.kafka.tieredstorage.RemoteStorageManager";
    EXPECT_EQ(obstacles(), "");
    EXPECT_TRUE(judge_migration(facts).notes.front().contains("moldau remote check"));
}

TEST_F(MigrationFindingsTest, ZooKeeperIsTheOnlyObstacleThatCounts) {
    facts.features.clear();
    EXPECT_TRUE(obstacles().starts_with("the cluster uses ZooKeeper"));
}

TEST_F(MigrationFindingsTest, NodeStaysWhilePartitionOrQuorumNeedsIt) {
    orders().isr = {NodeId(1), NodeId(2)};
    EXPECT_EQ(objection(2), "too few replicas would be in sync for orders-0");
    EXPECT_EQ(objection(3), "none");
    quorum.replicas[1].caught_up_age_ms = 60'000;
    EXPECT_EQ(objection(3), "only 1 of 3 controllers would be left");
}

}  // namespace
}  // namespace moldau::cli
