#include <gtest/gtest.h>

#include <moldau/node/decision_events.h>

#include "../controller/cluster.h"

namespace moldau::node {
namespace {

struct DecisionEventsTest : testing::Test {
    DecisionEventsTest() {
        for (int id = 1; id <= 3; ++id) cluster.start_broker(id);
        cluster.create_topic_on("t", {{1, 2}});
    }

    /// Returns a line per event. Warnings begin with "!".
    template <class Request>
    std::string decide(const Request& request) {
        const metadata::Image before = cluster.image();
        cluster.send(request);
        std::string text;
        for (const LogEvent& event :
             decision_events(before, cluster.image(), cluster.last_records, cause_of(request, before)))
            text += (event.level == log::Level::warn ? "!" : "") + event.text + "\n";
        return text;
    }

    std::string move_to(std::optional<std::vector<NodeId>> replicas) {
        protocol::AlterPartitionReassignmentsRequest request;
        auto& topic = request.topics.emplace_back();
        topic.name = "t";
        topic.partitions.emplace_back().replicas = std::move(replicas);
        return decide(request);
    }

    controller::Cluster cluster;
};

TEST_F(DecisionEventsTest, RegistrationNamesTheKindOfRestart) {
    EXPECT_TRUE(decide(cluster.registration(4)).contains("it is new in the cluster"));
    cluster.now_ms += 60'000;
    EXPECT_TRUE(decide(cluster.registration(4, 2)).contains("after an unclean stop"));
    cluster.now_ms += 60'000;
    auto request = cluster.registration(4, 3);
    request.previous_broker_epoch = cluster.image().find_broker(NodeId(4))->epoch;
    EXPECT_TRUE(decide(request).contains("after an orderly stop"));
    cluster.now_ms += 60'000;
    request = cluster.registration(4, 4);
    request.log_dirs = {controller::Cluster::directory(44)};
    const std::string text = decide(request);
    EXPECT_TRUE(text.starts_with("!broker 4 is registered") && text.contains("with a new log directory")) << text;
}

TEST_F(DecisionEventsTest, OrderlyStopIsNoWarning) {
    auto request = cluster.heartbeat_of(1);
    EXPECT_EQ(decide(request), "");
    request.want_shut_down = true;
    EXPECT_EQ(decide(request),
              "broker 1 hands over its partitions, because it is shutting down cleanly\n"
              "leader 1 -> 2, in-sync replicas [1,2] -> [2], because broker 1 is shutting down cleanly\n");
}

TEST_F(DecisionEventsTest, UncleanElectionIsAWarning) {
    cluster.set_topic_config("t", "unclean.leader.election.enable", "true");
    cluster.fence(2);
    cluster.fence(1);
    const std::string text = decide(cluster.heartbeat_of(2));
    EXPECT_TRUE(text.contains("\n!leader none -> 2 by an unclean election")) << text;
}

TEST_F(DecisionEventsTest, MoveBeginsAndIsCancelledOrCompleted) {
    EXPECT_TRUE(move_to(controller::nodes({3})).starts_with("move from [1,2] to [3] begins, because a client sent"));
    EXPECT_TRUE(move_to(std::nullopt).starts_with("move to [3] is cancelled, replicas are [1,2]"));
    move_to(controller::nodes({3}));
    const std::string text = decide(cluster.isr_change("t", 0, {1, 2, 3}));
    EXPECT_TRUE(text.starts_with("move to [3] is complete, leader 1 -> 3, in-sync replicas")) << text;
}

}  // namespace
}  // namespace moldau::node
