// Sessions of brokers: how they are kept and what their end does.
#include "cluster.h"

namespace moldau::controller {
namespace {

using namespace protocol;

class Sessions : public testing::Test {
 protected:
    void SetUp() override {
        for (const std::int32_t id : {1, 2, 3}) cluster_.start_broker(id);
        cluster_.create_topic_on("events", {{1, 2, 3}});
    }
    BrokerEpoch epoch_of(std::int32_t id) { return cluster_.image().find_broker(NodeId(id))->epoch; }
    Records fence_dead(std::int32_t id, BrokerEpoch epoch) {
        Records records =
            cluster_.controller().fence_dead_broker(NodeId(id), epoch, cluster_.context()).finish().records;
        cluster_.append(records);
        return records;
    }

    Cluster cluster_;
};

TEST_F(Sessions, AreRenewedWhenAHeartbeatArrives) {
    Controller& controller = cluster_.controller();
    for (const std::int32_t id : {2, 3}) controller.touch(NodeId(id), epoch_of(id), 8'000);
    EXPECT_EQ(controller.next_session_deadline_ms(), 9'001);
    controller.touch(NodeId(1), BrokerEpoch(epoch_of(1).value() - 1), 8'000);
    EXPECT_EQ(controller.next_session_deadline_ms(), 9'001) << "another process sent it";
    controller.touch(NodeId(1), epoch_of(1), 8'000);
    EXPECT_EQ(controller.next_session_deadline_ms(), 17'001);
}

TEST_F(Sessions, FencedBrokerKeepsItsIdWhileItSendsHeartbeats) {
    cluster_.fence(1);
    EXPECT_EQ(cluster_.send(cluster_.registration(1, 2)).error_code, ErrorCode::duplicate_broker_registration);
    cluster_.now_ms = 9'001;
    EXPECT_EQ(cluster_.send(cluster_.registration(1, 2)).error_code, ErrorCode::none);
}

TEST_F(Sessions, BeginAnewUnderAnotherController) {
    cluster_.now_ms = 8'000;
    cluster_.fail_over();
    EXPECT_EQ(cluster_.controller().next_session_deadline_ms(), 17'001);
}

// The registration follows the records that end the previous process, so its offset is higher than the broker epoch.
TEST_F(Sessions, RegistrationMustBeReadAlsoUnderAnotherController) {
    cluster_.now_ms = 10'000;
    ASSERT_EQ(cluster_.send(cluster_.registration(1, 2)).error_code, ErrorCode::none);
    ASSERT_EQ(cluster_.last_records.size(), 2U);
    cluster_.fail_over();
    auto heartbeat = cluster_.heartbeat_of(1);
    heartbeat.current_metadata_offset = Offset(epoch_of(1).value());
    EXPECT_TRUE(cluster_.send(heartbeat).is_fenced);
    heartbeat.current_metadata_offset = Offset(epoch_of(1).value() + 1);
    EXPECT_FALSE(cluster_.send(heartbeat).is_fenced);
}

TEST_F(Sessions, DeadBrokerIsFencedAtOnceAndMayRegisterAgain) {
    EXPECT_TRUE(fence_dead(1, BrokerEpoch(1)).empty()) << "another process has registered since";
    EXPECT_EQ(fence_dead(1, epoch_of(1)).size(), 2U);
    EXPECT_EQ(cluster_.partition("events", 0).leader, NodeId(2));
    EXPECT_EQ(cluster_.send(cluster_.registration(1, 2)).error_code, ErrorCode::none);
}

TEST_F(Sessions, AfterACrashOfAllThoseThatReturnGoOn) {
    cluster_.fail_over();
    fence_dead(1, epoch_of(1));
    cluster_.start_broker(1, 2);
    fence_dead(2, epoch_of(2));
    cluster_.start_broker(2, 2);
    cluster_.now_ms += 9'001;  // 3 does not return
    for (const std::int32_t id : {1, 2}) cluster_.controller().touch(NodeId(id), epoch_of(id), cluster_.now_ms);
    cluster_.append(cluster_.controller().fence_one_stale_broker(cluster_.context()).finish().records);
    EXPECT_TRUE(cluster_.image().find_broker(NodeId(3))->fenced);
    EXPECT_EQ(cluster_.partition("events", 0).leader, NodeId(1));
}

// A broker that has registered may still find its logs damaged.
TEST_F(Sessions, AfterACrashOfAllNobodyLeavesTheInSyncReplicasBeforeAnotherServes) {
    cluster_.fail_over();
    for (const std::int32_t id : {1, 2, 3}) {
        fence_dead(id, epoch_of(id));
        ASSERT_EQ(cluster_.send(cluster_.registration(id, 2)).error_code, ErrorCode::none);
    }
    EXPECT_EQ(cluster_.partition("events", 0).isr, nodes({1, 2, 3}));
    cluster_.send(cluster_.heartbeat_of(2));
    EXPECT_EQ(cluster_.partition("events", 0).leader, NodeId(2));
    fence_dead(3, epoch_of(3));
    ASSERT_EQ(cluster_.send(cluster_.registration(3, 3)).error_code, ErrorCode::none);
    EXPECT_EQ(cluster_.partition("events", 0).isr, nodes({1, 2}));
}

TEST_F(Sessions, AfterACrashOfAllABrokerWithAnotherDiskLeavesTheInSyncReplicas) {
    cluster_.fail_over();
    fence_dead(1, epoch_of(1));
    auto registration = cluster_.registration(1, 2);
    registration.log_dirs = {Cluster::directory(4)};
    ASSERT_EQ(cluster_.send(registration).error_code, ErrorCode::none);
    EXPECT_EQ(cluster_.partition("events", 0).isr, nodes({2, 3}));
}

TEST_F(Sessions, DeadBrokerIsNotFencedBeforeTheSessionEndsIfTheElectionWouldBeUnclean) {
    cluster_.change_isr("events", 0, {1});
    cluster_.set_topic_config("events", "unclean.leader.election.enable", "true");
    EXPECT_TRUE(fence_dead(1, epoch_of(1)).empty());
    EXPECT_EQ(cluster_.send(cluster_.registration(1, 2)).error_code, ErrorCode::duplicate_broker_registration);
    cluster_.set_topic_config("events", "unclean.leader.election.enable", "false");
    EXPECT_EQ(fence_dead(1, epoch_of(1)).size(), 2U);
    EXPECT_EQ(cluster_.partition("events", 0).leader, no_node);
}

// Here a registration names no directories, and the disk may be another one.
TEST(SessionsBelowVersion17, AfterACrashOfAllOnlyTheFirstBrokerStaysInSync) {
    Cluster cluster({}, 1, 16);
    for (const std::int32_t id : {1, 2}) cluster.start_broker(id);
    cluster.create_topic_on("events", {{1, 2}});
    cluster.fail_over();
    cluster.now_ms += 9'001;
    for (const std::int32_t id : {1, 2}) cluster.send(cluster.registration(id, 2));
    EXPECT_EQ(cluster.partition("events", 0).isr, nodes({1}));
}

}  // namespace
}  // namespace moldau::controller
