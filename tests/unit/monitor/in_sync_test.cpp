#include "in_sync.h"

#include <gtest/gtest.h>

#include "support/node_machine.h"

namespace moldau::monitor {
namespace {

TEST(InSync, ControllerMustBeAVoterThatHasCaughtUp) {
    protocol::DescribeQuorumResponse::PartitionData quorum;
    quorum.leader_id = NodeId(1);
    quorum.high_watermark = Offset(100);
    quorum.current_voters.emplace_back().last_fetch_timestamp = Timestamp(50'000);
    auto& observer = quorum.observers.emplace_back();
    observer.replica_id = NodeId(2);
    EXPECT_EQ(quorum_problem(quorum, NodeId(2), false), "this node has not caught up with the metadata log");
    observer.last_caught_up_timestamp = Timestamp(49'500);
    EXPECT_EQ(quorum_problem(quorum, NodeId(2), false), "");
    EXPECT_EQ(quorum_problem(quorum, NodeId(2), true), "this controller is not a voter");
    quorum.current_voters.push_back(observer);
    EXPECT_EQ(quorum_problem(quorum, NodeId(2), true), "");
    quorum.error_code = protocol::ErrorCode::not_leader_or_follower;
    EXPECT_TRUE(quorum_problem(quorum, NodeId(2), true).starts_with("no quorum"));
}

TEST(InSync, ReplicasMustBeOpenAndInSyncUnlessAMoveAddsThemOrNoneLeads) {
    runtime::MemoryDisk disk;
    node::NodeMachine machine(disk);
    ASSERT_TRUE(machine.start());
    machine.create_topic("events");
    const NodeId self = machine.node().options().id;
    node::View view = machine.node().view(machine.shard());
    const auto problem_of = [&](const node::View& seen) {
        return *machine.run(replica_problem(machine.shard(), seen, self));
    };
    EXPECT_EQ(problem_of(view), "");
    const auto problem_without_files = [&] {
        node::View unopened = view;
        unopened.partitions = {};
        return problem_of(unopened);
    };
    EXPECT_EQ(problem_without_files(), "") << "the only replica cannot be copied from anywhere";

    protocol::PartitionChangeRecord change;
    change.topic_id = view.image->find_topic("events")->id;
    change.partition_id = PartitionIndex(0);
    const auto problem_after_change = [&] {
        metadata::ImageBuilder builder(*view.image);
        EXPECT_TRUE(builder.replay(change));
        view.image = std::make_shared<metadata::Image>(builder.image());
        return problem_of(view);
    };
    const NodeId other(self.value() + 1);
    change.replicas = std::vector{self, other};
    change.directories = std::vector<Uuid>(2, metadata::migrating_directory);
    EXPECT_EQ(problem_after_change(), "");
    EXPECT_EQ(problem_without_files(), "replicas of this node are not in sync: 1");
    change.isr = std::vector{other};
    change.leader = other;
    EXPECT_EQ(problem_after_change(), "replicas of this node are not in sync: 1");
    change.leader = no_node;
    EXPECT_EQ(problem_after_change(), "");
    change.leader = other;
    EXPECT_EQ(problem_after_change(), "replicas of this node are not in sync: 1");
    change.adding_replicas = std::vector{self};
    EXPECT_EQ(problem_after_change(), "");
}

}  // namespace
}  // namespace moldau::monitor
