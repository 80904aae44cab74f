#include <gtest/gtest.h>

#include <moldau/metadata/replica_placement.h>

namespace moldau::metadata {
namespace {

using Action = ReplicaPlacement::Action;

constexpr Uuid first_disk = Uuid::from_halves(9, 1);
constexpr Uuid second_disk = Uuid::from_halves(9, 2);
constexpr Uuid former_disk = Uuid::from_halves(9, 3);

class ReplicaPlacementTest : public testing::Test {
 protected:
    ReplicaPlacement place(const UnplacedReplica& replica, bool has_unreadable = false) const {
        return place_replica(replica, directories, has_unreadable);
    }
    /// For broker 1, whose replica is in the first directory.
    bool reports(const Uuid& recorded, NodeId leader, bool is_in_sync, bool has_several = true) const {
        Partition partition;
        partition.replicas = {NodeId(1), NodeId(2)};
        partition.directories = {recorded, unassigned_directory};
        partition.isr = {is_in_sync ? NodeId(1) : NodeId(2)};
        partition.leader = leader;
        return should_report_directory(partition, NodeId(1), directories[0], directories[0].is_online, has_several);
    }

    std::vector<DirectoryState> directories{{.id = first_disk, .replicas = 5},
                                            {.id = second_disk, .replicas = 2},
                                            {.id = Uuid::from_halves(9, 4), .takes_replicas = false}};
};

TEST_F(ReplicaPlacementTest, NewReplicaIsAssignedToTheEmptiestUsableDirectory) {
    const UnplacedReplica replica{.recorded = unassigned_directory};
    EXPECT_EQ(place(replica), (ReplicaPlacement{Action::assign, 1}));
    EXPECT_EQ(place({.recorded = replica.recorded, .preferred = 0}), (ReplicaPlacement{Action::assign, 0}));
    directories[1].is_avoided = true;
    EXPECT_EQ(place(replica), (ReplicaPlacement{Action::assign, 0}));
    directories[0].is_online = false;
    EXPECT_EQ(place(replica), (ReplicaPlacement{Action::assign, 1}));
}

TEST_F(ReplicaPlacementTest, FilesCountMoreThanTheMetadata) {
    EXPECT_EQ(place({.recorded = second_disk, .found_in = {0}}), (ReplicaPlacement{Action::open, 0}));
    EXPECT_EQ(place({.recorded = former_disk, .found_in = {0}}), (ReplicaPlacement{Action::open, 0}));
    EXPECT_EQ(place({.recorded = first_disk}), (ReplicaPlacement{Action::open, 0}));
}

TEST_F(ReplicaPlacementTest, MetadataDecidesBetweenTwoCopies) {
    EXPECT_EQ(place({.recorded = second_disk, .found_in = {0, 1}}), (ReplicaPlacement{Action::open, 1}));
    EXPECT_EQ(place({.recorded = former_disk, .found_in = {0, 1}}).action, Action::conflict);
}

TEST_F(ReplicaPlacementTest, ReplicaOfAReplacedDiskIsGivenUpBeforeItIsCreated) {
    EXPECT_EQ(place({.recorded = former_disk}).action, Action::give_up);
    EXPECT_EQ(place({.recorded = replaced_directory}), (ReplicaPlacement{Action::open, 1}));
}

TEST_F(ReplicaPlacementTest, ReplicaThatMovedToALostDiskUnreportedIsGivenUp) {
    EXPECT_EQ(place({.recorded = first_disk, .has_moved_away = true, .is_leader = true}).action, Action::give_up);
    EXPECT_EQ(place({.recorded = first_disk, .found_in = {1}, .has_moved_away = true}).action, Action::open);
}

TEST_F(ReplicaPlacementTest, LastReplicaOfAMissingDirectoryWaitsForAnUncleanElection) {
    EXPECT_EQ(place({.recorded = former_disk, .has_leader = false}).action, Action::wait);
    EXPECT_EQ(place({.recorded = former_disk, .has_leader = false, .has_successor = true}).action, Action::give_up);
    EXPECT_EQ(place({.recorded = former_disk, .is_leader = true}), (ReplicaPlacement{Action::assign, 1}));
}

TEST_F(ReplicaPlacementTest, ReplicaThatMayBeOnAnUnreadableDiskIsNotCreated) {
    EXPECT_EQ(place({.recorded = former_disk}, true).action, Action::wait);
    EXPECT_EQ(place({.recorded = former_disk, .is_leader = true}, true).action, Action::wait);
    EXPECT_EQ(place({.recorded = migrating_directory}, true).action, Action::wait);
    EXPECT_EQ(place({.recorded = unassigned_directory}, true).action, Action::assign);
}

TEST_F(ReplicaPlacementTest, GivenUpReplicaIsReportedOnlyUnderALeader) {
    EXPECT_FALSE(reports(replaced_directory, no_node, true));
    EXPECT_TRUE(reports(replaced_directory, NodeId(2), false));
    EXPECT_TRUE(reports(second_disk, no_node, true));
    EXPECT_FALSE(reports(first_disk, NodeId(2), false));
}

TEST_F(ReplicaPlacementTest, OnlyDirectoryIsReportedOnceTheReplicaIsInSync) {
    EXPECT_FALSE(reports(former_disk, no_node, true, false));
    EXPECT_FALSE(reports(former_disk, NodeId(2), false, false));
    EXPECT_TRUE(reports(former_disk, NodeId(2), true, false));
}

TEST_F(ReplicaPlacementTest, FailedDirectoryIsReportedForAReplicaThatCountsAsOnline) {
    directories[0].is_online = false;
    EXPECT_TRUE(reports(second_disk, NodeId(1), true));
    EXPECT_FALSE(reports(replaced_directory, NodeId(2), false));
}

}  // namespace
}  // namespace moldau::metadata
