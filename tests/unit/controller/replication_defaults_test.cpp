// The replicas and min.insync.replicas that topics get where an operator has set nothing.

#include <moldau/metadata/replication_defaults.h>

#include "cluster.h"

namespace moldau::controller {
namespace {

using metadata::ResourceType;
using protocol::ErrorCode;

class ReplicationDefaultsTest : public testing::Test {
 protected:
    /// `file`: of the broker.
    void start(std::int32_t id, const metadata::Properties& file = {}, std::uint64_t incarnation = 1) {
        auto request = cluster.registration(id, incarnation);
        request.features.emplace_back().name = protocol::Text(metadata::announce_replication_defaults(file));
        ASSERT_EQ(cluster.send(request).error_code, ErrorCode::none);
        ASSERT_FALSE(cluster.send(cluster.heartbeat_of(id)).is_fenced);
    }

    void start_controller(std::int32_t id) {
        protocol::ControllerRegistrationRequest request;
        request.controller_id = NodeId(id);
        ASSERT_EQ(cluster.send(request).error_code, ErrorCode::none);
    }

    void upgrade(std::int32_t id) {
        cluster.fence(id);
        ASSERT_TRUE(cluster.ask_to_stop(id));
        start(id, {}, 2);
    }

    void set_minimum(const std::string& value) {
        protocol::IncrementalAlterConfigsRequest request;
        auto& resource = request.resources.emplace_back();
        resource.resource_type = static_cast<std::int8_t>(ResourceType::broker);
        auto& config = resource.configs.emplace_back();
        config.name = "min.insync.replicas";
        config.value = protocol::Text(value);
        ASSERT_EQ(cluster.send(request).responses.at(0).error_code, ErrorCode::none);
    }

    /// Returns the replicas of a new topic without a number; -1 if the controller refuses it.
    int create(std::string name) {
        return cluster.create_topic(std::move(name), 1, -1).topics.at(0).replication_factor;
    }

    int minimum_of(std::string_view topic) {
        const metadata::Properties no_file;
        return metadata::ConfigView(cluster.image(), no_node, no_file).topic(topic).min_insync_replicas;
    }

    Cluster cluster;
};

TEST_F(ReplicationDefaultsTest, TopicGetsAReplicaOnEachBrokerUpToThree) {
    for (const auto& [id, replicas, minimum] : {std::array{1, 1, 1}, {2, 2, 1}, {3, 3, 2}, {4, 3, 2}}) {
        start(id);
        const std::string name = std::to_string(id);
        EXPECT_EQ(create(name), replicas);
        EXPECT_EQ(minimum_of(name), minimum);
    }
    EXPECT_EQ(minimum_of("2"), 1) << "two replicas must outlast a restart";
    cluster.fence(3);
    cluster.fence(4);
    EXPECT_EQ(create("beside-stopped-brokers"), 3);
}

TEST_F(ReplicationDefaultsTest, VoterThatHasNeverStartedGetsReplicas) {
    cluster.voters = nodes({1, 2, 3});
    for (const std::int32_t id : {1, 2}) {
        start_controller(id);
        start(id);
    }
    EXPECT_EQ(create("t"), 3);
    EXPECT_EQ(cluster.partition("t", 0).replicas.back(), NodeId(3));
    EXPECT_EQ(minimum_of("t"), 2);
    cluster.create_topic("small", 1, 2);
    EXPECT_TRUE(std::ranges::is_permutation(cluster.partition("small", 0).replicas, nodes({1, 2})));
    start_controller(3);
    EXPECT_EQ(create("beside-a-mere-controller"), -1);
}

TEST_F(ReplicationDefaultsTest, ThreeSeparateControllersWaitForThreeBrokers) {
    cluster.voters = nodes({100, 101, 102});
    start_controller(100);
    start_controller(101);
    start(1);
    start(2);
    EXPECT_EQ(create("t"), -1);
    start(3);
    EXPECT_EQ(create("t"), 3);
}

TEST_F(ReplicationDefaultsTest, ClusterThatIsDeclaredSmallDoesNotWait) {
    cluster.voters = nodes({100, 101, 102});
    start(1, {{"offsets.topic.replication.factor", "1"}});
    EXPECT_EQ(create("t"), 1);
    EXPECT_EQ(minimum_of("t"), 1);
}

TEST_F(ReplicationDefaultsTest, FactorInABrokersFileHolds) {
    for (const std::int32_t id : {1, 2, 3}) start(id, {{"default.replication.factor", "2"}});
    EXPECT_EQ(create("t"), 2);
    EXPECT_EQ(minimum_of("t"), 1);
}

TEST_F(ReplicationDefaultsTest, MinimumInABrokersFileHolds) {
    for (const std::int32_t id : {1, 2, 3}) start(id, {{"min.insync.replicas", "1"}});
    EXPECT_EQ(create("t"), 3);
    EXPECT_EQ(minimum_of("t"), 1);
}

TEST_F(ReplicationDefaultsTest, MinimumOfTheClusterHoldsOnceAnOperatorHasSetIt) {
    start(1);
    set_minimum("1");
    start(2);
    start(3);
    EXPECT_EQ(minimum_of("any"), 1);
    set_minimum("2");
    EXPECT_EQ(cluster.image().configs_of({ResourceType::broker, ""}).size(), 1U);
    set_minimum("1");
    EXPECT_TRUE(cluster.controller().is_routine(cluster.heartbeat_of(1), cluster.context()));
}

TEST_F(ReplicationDefaultsTest, MinimumIsRaisedOnceAllBrokersAreUpgradedAndUp) {
    cluster.use_eligible_leaders();
    for (const std::int32_t id : {1, 2, 3}) cluster.start_broker(id);
    EXPECT_EQ(create("t"), 3);
    upgrade(1);
    upgrade(2);
    EXPECT_EQ(minimum_of("t"), 1);
    cluster.fence(1);
    upgrade(3);
    EXPECT_EQ(minimum_of("t"), 1);
    cluster.send(cluster.heartbeat_of(1));
    EXPECT_EQ(minimum_of("t"), 2);
}

TEST_F(ReplicationDefaultsTest, MoveBelowTheMinimumIsRefused) {
    for (const std::int32_t id : {1, 2, 3}) start(id);
    cluster.create_topic_on("t", {{1, 2, 3}});
    cluster.create_topic_on("single", {{1}});
    const auto move = [this](const std::string& topic, const std::vector<std::int32_t>& to) {
        protocol::AlterPartitionReassignmentsRequest request;
        request.topics.emplace_back().name = topic;
        request.topics.back().partitions.push_back({PartitionIndex(0), nodes(to)});
        return cluster.send(request).responses.at(0).partitions.at(0).error_code;
    };
    EXPECT_EQ(move("t", {1}), ErrorCode::invalid_replication_factor);
    EXPECT_EQ(move("t", {1, 2}), ErrorCode::none);
    cluster.set_topic_config("t", "min.insync.replicas", "1");
    EXPECT_EQ(move("t", {1}), ErrorCode::none);
    EXPECT_EQ(move("single", {1, 2, 3}), ErrorCode::none);
    EXPECT_EQ(move("single", {2}), ErrorCode::none) << "it loses no replica that it had";
}

}  // namespace
}  // namespace moldau::controller
