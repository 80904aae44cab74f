// Log directories of brokers that have several.
#include "cluster.h"

namespace moldau::controller {
namespace {

using namespace protocol;

const Uuid first_disk = Uuid::from_halves(9, 1001);
const Uuid second_disk = Uuid::from_halves(9, 1002);
const Uuid new_disk = Uuid::from_halves(9, 1003);

/// Broker 1 has two directories, broker 2 has one. Both partitions are led by broker 1, one in each directory.
class Directories : public testing::Test {
 protected:
    void SetUp() override {
        start(1, {first_disk, second_disk});
        cluster_.start_broker(2);
        cluster_.create_topic_on("events", {{1, 2}, {1, 2}});
        ASSERT_EQ(assign(first_disk, 0), ErrorCode::none);
        ASSERT_EQ(assign(second_disk, 1), ErrorCode::none);
    }
    void start(std::uint64_t incarnation, std::vector<Uuid> directories) {
        auto registration = cluster_.registration(1, incarnation);
        registration.log_dirs = std::move(directories);
        ASSERT_EQ(cluster_.send(registration).error_code, ErrorCode::none);
        ASSERT_FALSE(cluster_.send(cluster_.heartbeat_of(1)).is_fenced);
    }
    AssignReplicasToDirsRequest assignment(const Uuid& directory, std::int32_t partition,
                                           std::string_view name = "events") {
        AssignReplicasToDirsRequest request;
        request.broker_id = NodeId(1);
        request.broker_epoch = cluster_.image().find_broker(NodeId(1))->epoch;
        auto& assigned = request.directories.emplace_back();
        assigned.id = directory;
        auto& topic = assigned.topics.emplace_back();
        topic.topic_id = cluster_.image().find_topic(name)->id;
        topic.partitions.emplace_back().partition_index = PartitionIndex(partition);
        return request;
    }
    static ErrorCode error_of(const AssignReplicasToDirsResponse& response) {
        if (response.error_code != ErrorCode::none) return response.error_code;
        return response.directories.at(0).topics.at(0).partitions.at(0).error_code;
    }
    ErrorCode assign(const Uuid& directory, std::int32_t partition) {
        return error_of(cluster_.send(assignment(directory, partition)));
    }
    BrokerHeartbeatResponse lose(std::vector<Uuid> directories) {
        auto heartbeat = cluster_.heartbeat_of(1);
        heartbeat.offline_log_dirs = std::move(directories);
        return cluster_.send(heartbeat);
    }

    Cluster cluster_;
};

TEST_F(Directories, PartitionNamedTwiceGetsTheLastDirectory) {
    auto twice = assignment(second_disk, 0);
    twice.directories.push_back(assignment(first_disk, 0).directories.front());
    EXPECT_EQ(error_of(cluster_.send(twice)), ErrorCode::none);
    EXPECT_EQ(cluster_.partition("events", 0).directories.front(), first_disk);
}

TEST_F(Directories, AssignmentNamesTheDirectoryOfTheReplica) {
    EXPECT_EQ(cluster_.partition("events", 0).directories, (std::vector{first_disk, Cluster::directory(2)}));
    EXPECT_EQ(cluster_.partition("events", 0).leader_epoch, LeaderEpoch(0));
    EXPECT_EQ(assign(first_disk, 0), ErrorCode::none);
    EXPECT_TRUE(cluster_.last_records.empty());
}

TEST_F(Directories, InvalidAssignmentsAreRefused) {
    EXPECT_EQ(assign(first_disk, 7), ErrorCode::unknown_topic_or_partition);
    auto unknown_topic = assignment(first_disk, 0);
    unknown_topic.directories.at(0).topics.at(0).topic_id = Uuid::from_halves(4, 4);
    EXPECT_EQ(error_of(cluster_.send(unknown_topic)), ErrorCode::unknown_topic_id);
    auto stale = assignment(first_disk, 0);
    stale.broker_epoch = BrokerEpoch(1);
    EXPECT_EQ(error_of(cluster_.send(stale)), ErrorCode::stale_broker_epoch);
    cluster_.create_topic_on("elsewhere", {{2}});
    auto without_replica = assignment(first_disk, 0);
    without_replica.directories.at(0).topics.at(0).topic_id = cluster_.image().find_topic("elsewhere")->id;
    EXPECT_EQ(error_of(cluster_.send(without_replica)), ErrorCode::not_leader_or_follower);
}

TEST_F(Directories, AssignmentToALostDirectoryMovesTheLeadership) {
    EXPECT_EQ(assign(new_disk, 0), ErrorCode::none);
    EXPECT_EQ(cluster_.partition("events", 0).leader, NodeId(2));
    EXPECT_EQ(cluster_.partition("events", 0).isr, nodes({2}));
}

TEST_F(Directories, LostReplicaGivesUpItsPlaceUnlessItIsTheLast) {
    EXPECT_EQ(assign(metadata::lost_directory, 0), ErrorCode::none);
    EXPECT_EQ(cluster_.partition("events", 0).leader, NodeId(2));
    EXPECT_EQ(cluster_.partition("events", 0).isr, nodes({2}));
    cluster_.change_isr("events", 1, {1});
    EXPECT_EQ(assign(metadata::lost_directory, 1), ErrorCode::none);
    EXPECT_TRUE(cluster_.last_records.empty());
}

TEST_F(Directories, LostReplicaIsNoEligibleLeader) {
    cluster_.use_eligible_leaders();
    cluster_.set_topic_config("events", "min.insync.replicas", "2");
    EXPECT_EQ(assign(metadata::lost_directory, 0), ErrorCode::none);
    EXPECT_EQ(cluster_.partition("events", 0).isr, nodes({2}));
    EXPECT_TRUE(cluster_.partition("events", 0).elr.empty());
}

TEST_F(Directories, FailureOfOneMovesItsLeaderships) {
    EXPECT_FALSE(lose({first_disk}).is_fenced);
    EXPECT_EQ(cluster_.partition("events", 0).leader, NodeId(2));
    EXPECT_EQ(cluster_.partition("events", 1).leader, NodeId(1));
    EXPECT_EQ(cluster_.image().find_broker(NodeId(1))->log_dirs, std::vector{second_disk});
    EXPECT_EQ(cluster_.record<BrokerRegistrationChangeRecord>(1).log_dirs, std::vector{second_disk});
    lose({first_disk});
    EXPECT_TRUE(cluster_.last_records.empty());
}

TEST_F(Directories, BrokerWithoutAnyIsFenced) {
    EXPECT_TRUE(lose({first_disk, second_disk}).is_fenced);
    EXPECT_EQ(cluster_.partition("events", 0).leader, NodeId(2));
    EXPECT_EQ(cluster_.partition("events", 1).leader, NodeId(2));
    EXPECT_TRUE(lose({first_disk, second_disk}).is_fenced);
}

TEST_F(Directories, ReplicaOfAReplacedDiskLeadsOnceItIsAssignedAnew) {
    cluster_.change_isr("events", 0, {1});
    cluster_.change_isr("events", 1, {1});
    cluster_.now_ms += 9'001;
    start(2, {new_disk, second_disk});
    EXPECT_EQ(cluster_.partition("events", 0).leader, no_node);
    EXPECT_EQ(cluster_.partition("events", 1).leader, NodeId(1));
    EXPECT_EQ(assign(new_disk, 0), ErrorCode::none);
    EXPECT_EQ(cluster_.partition("events", 0).leader, NodeId(1));
}

/// Partition 0 of "copied" is on both brokers, partition 0 of "alone" on broker 1 only, whose one disk is replaced.
class ReplacedDisk : public Directories {
 protected:
    void SetUp() override {
        start(1, {first_disk});
        cluster_.start_broker(2);
        cluster_.create_topic_on("copied", {{1, 2}});
        cluster_.create_topic_on("alone", {{1}});
        cluster_.now_ms += 9'001;
        cluster_.send(cluster_.heartbeat_of(2));
        start(2, {new_disk});
    }
};

TEST_F(ReplacedDisk, ReplicaMayLeadOnceItHasCopiedTheRecords) {
    ASSERT_EQ(cluster_.partition("copied", 0).leader, NodeId(2));
    ASSERT_EQ(error_of(cluster_.send(assignment(metadata::replaced_directory, 0, "copied"))), ErrorCode::none);
    ASSERT_EQ(cluster_.change_isr("copied", 0, {2, 1}).error_code, ErrorCode::none);
    EXPECT_EQ(cluster_.partition("copied", 0).directories.front(), new_disk);
    cluster_.fence(2);
    EXPECT_EQ(cluster_.partition("copied", 0).leader, NodeId(1));
}

TEST_F(ReplacedDisk, ReplicaInAnOfflineDirectoryDoesNotLeadAlthoughItIsInSync) {
    ASSERT_EQ(cluster_.change_isr("copied", 0, {2, 1}).error_code, ErrorCode::none);
    cluster_.fence(2);
    EXPECT_EQ(cluster_.partition("copied", 0).leader, no_node);
}

TEST_F(ReplacedDisk, OnlyReplicaLeadsAgainIfItsLossIsAccepted) {
    ASSERT_EQ(cluster_.partition("alone", 0).leader, no_node) << "its log is empty";
    ElectLeadersRequest request;
    request.election_type = 1;
    request.topic_partitions->push_back({"alone", {PartitionIndex(0)}});
    cluster_.send(request);
    EXPECT_EQ(cluster_.partition("alone", 0).leader, NodeId(1));
    EXPECT_EQ(cluster_.partition("alone", 0).directories, std::vector{new_disk});
}

}  // namespace
}  // namespace moldau::controller
