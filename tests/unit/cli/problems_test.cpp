// States of partitions as kafka-topics judges them, and the problems that `cluster health` finds.

#include <gtest/gtest.h>

#include <moldau/client/admin/problems.h>

namespace moldau::cli {
namespace {

PartitionInfo partition(int leader, std::vector<int> replicas, std::vector<int> isr, std::vector<int> offline = {}) {
    const auto nodes = [](const std::vector<int>& ids) {
        std::vector<NodeId> result;
        for (const int id : ids) result.emplace_back(id);
        return result;
    };
    PartitionInfo info;
    info.leader = NodeId(leader);
    info.replicas = nodes(replicas);
    info.isr = nodes(isr);
    info.offline = nodes(offline);
    return info;
}

/// Brokers 1 to 3, of which `fenced` is not active.
struct ProblemsTest : testing::Test {
    ProblemsTest() {
        for (int id = 1; id <= 3; ++id) {
            brokers.by_id[NodeId(id)] = {};
            cluster.brokers[NodeId(id)] = {};
        }
        quorum =
            Quorum{.leader = NodeId(1), .replicas = {replica(1, "leader"), replica(2, "voter"), replica(3, "voter")}};
        targets.min_insync_replicas["t"] = 2;
    }

    static QuorumReplica replica(int id, std::string_view role) {
        return {.node = NodeId(id), .role = role, .last_fetch_age_ms = 0, .caught_up_age_ms = 0, .listeners = {}};
    }
    void stop(int broker) {
        brokers.by_id[NodeId(broker)].is_fenced = true;
        cluster.brokers.erase(NodeId(broker));
    }
    void add(PartitionInfo info) {
        auto& partitions = cluster.topics["t"].partitions;
        partitions.emplace(static_cast<std::int32_t>(partitions.size()), std::move(info));
    }
    std::string_view state_of(PartitionInfo info) const {
        return replication_state(cluster, targets, {"t", 0}, info).name();
    }
    std::vector<Problem> problems() const {
        return find_problems({brokers, cluster, targets, quorum, unusable_disks, can_add_voters});
    }
    std::vector<std::string> kinds() const {
        std::vector<std::string> result;
        for (const Problem& problem : problems()) result.emplace_back(problem.kind);
        return result;
    }

    RegisteredBrokers brokers;
    ClusterInfo cluster;
    ReplicationTargets targets;
    Outcome<Quorum> quorum;
    bool can_add_voters = true;
    std::vector<UnusableDisk> unusable_disks;
};

using Kinds = std::vector<std::string>;

TEST_F(ProblemsTest, StateNamesTheWorst) {
    stop(3);
    EXPECT_EQ(state_of(partition(1, {1, 2}, {1, 2})), "ok");
    EXPECT_EQ(state_of(partition(1, {1, 2, 3}, {1, 2}, {3})), "under-replicated");
    EXPECT_EQ(state_of(partition(1, {1, 2, 3}, {1})), "under-min-isr");
    EXPECT_EQ(state_of(partition(-1, {3}, {3})), "offline");
    EXPECT_EQ(state_of(partition(3, {3}, {3})), "offline");
    EXPECT_EQ(state_of(partition(1, {1}, {1}, {1})), "offline");
}

TEST_F(ProblemsTest, ReplicasThatAReassignmentAddsAreNotExpectedInSync) {
    const PartitionInfo moving = partition(1, {1, 2, 3}, {1, 2});
    EXPECT_EQ(state_of(moving), "under-replicated");
    targets.adding_replicas[{"t", 0}] = 1;
    EXPECT_EQ(state_of(moving), "ok");
}

TEST_F(ProblemsTest, StoppedBrokerIsNamedBeforeItsPartitions) {
    add(partition(1, {1, 2, 3}, {1, 2, 3}));
    EXPECT_EQ(kinds(), Kinds{});
    stop(3);
    add(partition(1, {1, 2, 3}, {1, 2}, {3}));
    add(partition(2, {2, 3}, {2}, {3}));
    add(partition(-1, {3}, {3}, {3}));
    EXPECT_EQ(kinds(), (Kinds{"broker-fenced", "partition-offline", "partition-under-min-isr",
                              "partition-under-replicated", "topic-unreplicated"}));
    const auto found = problems();
    EXPECT_EQ(found[1].partitions, (std::vector<TopicPartition>{{"t", 3}}));
    EXPECT_EQ(found[1].nodes, std::vector{NodeId(3)});
    EXPECT_TRUE(found[1].remedy.starts_with("Start broker 3, where the data is complete.")) << found[1].remedy;
    EXPECT_TRUE(found[2].remedy.contains("check the disk")) << "it still follows the metadata";
    quorum->replicas[2].last_fetch_age_ms = 1'500;
    EXPECT_EQ(problems()[2].remedy, "Start broker 3; the replicas then catch up.");
}

TEST_F(ProblemsTest, ReplicaThatLagsOnARunningBrokerIsLookedAtThere) {
    add(partition(1, {1, 2, 3}, {1, 2}));
    ASSERT_EQ(kinds(), Kinds{"partition-under-replicated"});
    EXPECT_TRUE(problems().front().remedy.starts_with("Broker 3 should catch up without help."))
        << problems().front().remedy;
}

/// A partition with fewer replicas than min.insync.replicas accepts records once all of them are in sync.
TEST_F(ProblemsTest, SingleReplicaIsNamedButIsNotBelowTheMinimum) {
    add(partition(1, {1}, {1}));
    EXPECT_EQ(kinds(), Kinds{"topic-unreplicated"});
}

TEST_F(ProblemsTest, CommittedOffsetsWithASingleReplicaHaveTheirOwnKindFromThreeBrokersOn) {
    auto& offsets = cluster.topics["__consumer_offsets"].partitions;
    offsets.emplace(0, partition(1, {1}, {1}));
    offsets.emplace(1, partition(1, {1, 2}, {1, 2}));
    ASSERT_EQ(kinds(), Kinds{"offsets-unreplicated"});
    EXPECT_EQ(problems().front().partitions, (std::vector<TopicPartition>{{"__consumer_offsets", 0}}));
    brokers.by_id.erase(NodeId(3));
    EXPECT_EQ(kinds(), Kinds{"topic-unreplicated"});
}

TEST_F(ProblemsTest, TransactionStateWithASingleReplicaIsReported) {
    cluster.topics["__transaction_state"].partitions.emplace(0, partition(1, {1}, {1}));
    EXPECT_EQ(kinds(), Kinds{"transactions-unreplicated"});
}

TEST_F(ProblemsTest, ControllersWithoutBrokersAreReported) {
    brokers.by_id.clear();
    EXPECT_EQ(kinds(), Kinds{"no-brokers"});
}

TEST_F(ProblemsTest, UnknownBrokerAndUnusableFilesAreTold) {
    add(partition(1, {1, 2, 7}, {1, 2}, {2, 7}));
    EXPECT_EQ(kinds(), (Kinds{"broker-missing", "replica-offline", "partition-under-replicated"}));
    EXPECT_EQ(problems()[0].nodes, std::vector{NodeId(7)});
    EXPECT_EQ(problems()[1].nodes, std::vector{NodeId(2)});
}

TEST_F(ProblemsTest, ControllersThatAreSilentOrBehindAreTold) {
    quorum->replicas[1].last_fetch_age_ms = std::nullopt;
    quorum->replicas[2].lag = 9;
    EXPECT_EQ(kinds(), Kinds{"controller-silent"});  // a short lag is usual
    quorum->replicas[2].caught_up_age_ms = 11'000;
    EXPECT_EQ(kinds(), (Kinds{"controller-silent", "controller-behind"}));
    quorum = failed(FailureKind::timed_out, "no answer in time");
    EXPECT_EQ(kinds(), Kinds{"no-active-controller"});
    unusable_disks = {{"/data", 0}};
    EXPECT_EQ(kinds(), (Kinds{"disk-full", "no-active-controller"}));
}

TEST_F(ProblemsTest, WithoutQuorumNoAdviceEndangersLastReplica) {
    add(partition(-1, {1, 2, 3}, {2}));
    quorum = failed(FailureKind::timed_out, "no answer in time");
    EXPECT_TRUE(problems().back().remedy.starts_with("Do not change or replace any volume"))
        << problems().back().remedy;
}

TEST_F(ProblemsTest, RunningControllerThatIsNoVoterIsTold) {
    quorum->replicas[2].role = "observer";
    EXPECT_EQ(kinds(), Kinds{"two-voters"}) << "it may be a broker alone";
    quorum->replicas[2].listeners = {{"CONTROLLER", "node3", 9093}};
    ASSERT_EQ(kinds(), Kinds{"controller-not-voter"});
    const Problem problem = problems().front();
    EXPECT_EQ(problem.nodes, std::vector{NodeId(3)});
    EXPECT_EQ(problem.message,
              "Running, but not a voter: controller 3. The controller quorum stops if it loses 1 of its 2 voters.");
    EXPECT_TRUE(problem.remedy.contains("'moldau cluster quorum add-controller --config server.properties'"))
        << problem.remedy;
    can_add_voters = false;
    EXPECT_EQ(kinds(), Kinds{"two-voters"});
    can_add_voters = true;
    quorum->replicas[2].last_fetch_age_ms = std::nullopt;
    EXPECT_EQ(kinds(), Kinds{"two-voters"}) << "it does not run";
    quorum->replicas.push_back(quorum->replicas[2]);
    quorum->replicas[3].last_fetch_age_ms = 100;
    EXPECT_EQ(kinds(), Kinds{"controller-not-voter"}) << "it was formatted anew";
    quorum->replicas[2].role = "voter";
    EXPECT_EQ(kinds(), Kinds{"controller-silent"}) << "it cannot be added before its former directory is removed";
}

}  // namespace
}  // namespace moldau::cli
