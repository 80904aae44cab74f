// Tests the handlers of streams groups: authorization, internal topics and the feature level.

#include <set>

#include <gtest/gtest.h>

#include <moldau/protocol/messages/find_coordinator.h>
#include <moldau/protocol/messages/streams_group_describe.h>
#include <moldau/protocol/messages/streams_group_heartbeat.h>
#include <moldau/protocol/messages/update_features.h>

#include "serving_node.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;

class DenySome final : public Authorizer {
 public:
    bool allows(const net::Peer& /*peer*/, Operation operation, ResourceType /*type*/, std::string_view name) override {
        return !denied.contains({operation, std::string(name)});
    }
    bool allows_any(const net::Peer& /*peer*/, Operation /*operation*/, ResourceType /*type*/) override { return true; }

    std::set<std::pair<Operation, std::string>> denied;
};

class StreamsGroupHandlers : public testing::Test {
 protected:
    void SetUp() override {
        serving.start_with_topic("there");
        protocol::FindCoordinatorRequest find;
        find.coordinator_keys = {"g"};
        ASSERT_EQ(serving.ask(find, 6).coordinators.at(0).error_code, ErrorCode::none);
        join.group_id = "g";
        join.member_id = "m";
        join.rebalance_timeout_ms = 1000;
        join.active_tasks = join.standby_tasks = join.warmup_tasks.emplace();
        auto& subtopology = join.topology.emplace().subtopologies.emplace_back();
        subtopology.subtopology_id = "0";
        subtopology.source_topics = {"there"};
        subtopology.state_changelog_topics.emplace_back().name = "changelog";
    }
    void TearDown() override { serving.stop(); }

    auto& changelog() { return join.topology->subtopologies[0].state_changelog_topics[0]; }
    /// Returns the last status of the response.
    std::string status_of_join() { return serving.ask(join, 1).status.value().back().status_detail.str(); }
    ErrorCode error_of_describe() {
        protocol::StreamsGroupDescribeRequest request;
        request.group_ids = {"g"};
        return serving.ask(request, 1).groups.at(0).error_code;
    }

    DenySome rights;
    ServingNode serving{rights};
    protocol::StreamsGroupHeartbeatRequest join;
};

TEST_F(StreamsGroupHandlers, HeartbeatCreatesInternalTopics) {
    EXPECT_EQ(status_of_join(), "Internal topics are missing: changelog");
    ASSERT_NE(serving.find_topic("changelog"), nullptr);
    EXPECT_EQ(serving.find_topic("changelog")->partitions.size(), serving.find_topic("there")->partitions.size());
}

TEST_F(StreamsGroupHandlers, FailedCreationIsReportedInTheStatus) {
    changelog().replication_factor = 3;
    EXPECT_TRUE(status_of_join().contains("; changelog cannot be created: "));
    EXPECT_EQ(serving.find_topic("changelog"), nullptr);
}

TEST_F(StreamsGroupHandlers, CreationNeedsTheRightOnTheClusterOrTheTopic) {
    rights.denied = {{Operation::create, "kafka-cluster"}, {Operation::create, "changelog"}};
    EXPECT_TRUE(status_of_join().ends_with("the client needs the right to CREATE it"));
    EXPECT_EQ(serving.find_topic("changelog"), nullptr);
    rights.denied = {{Operation::create, "kafka-cluster"}};
    status_of_join();
    EXPECT_NE(serving.find_topic("changelog"), nullptr);
}

TEST_F(StreamsGroupHandlers, TopologyNeedsTheRightToDescribeAllItsTopics) {
    ASSERT_EQ(serving.ask(join, 1).error_code, ErrorCode::none);
    EXPECT_EQ(error_of_describe(), ErrorCode::none);
    rights.denied = {{Operation::describe, "changelog"}};
    EXPECT_EQ(serving.ask(join, 1).error_code, ErrorCode::topic_authorization_failed);
    EXPECT_EQ(error_of_describe(), ErrorCode::topic_authorization_failed);
}

TEST_F(StreamsGroupHandlers, InternalAndInvalidTopicNamesAreRejected) {
    for (const std::string name : {"__transaction_state", "a/b"}) {
        changelog().name = name;
        EXPECT_EQ(serving.ask(join, 1).error_code, ErrorCode::streams_invalid_topology) << name;
    }
    EXPECT_EQ(error_of_describe(), ErrorCode::group_id_not_found);
}

TEST_F(StreamsGroupHandlers, FeatureLevelTurnsThemOffAndOn) {
    const auto set_level = [&](std::int16_t level) {
        constexpr std::int8_t upgrade = 1;
        constexpr std::int8_t safe_downgrade = 2;
        protocol::UpdateFeaturesRequest request;
        auto& update = request.feature_updates.emplace_back();
        update.feature = "streams.version";
        update.max_version_level = level;
        update.upgrade_type = level == 0 ? safe_downgrade : upgrade;
        return serving.ask(request, 2).error_code;
    };
    ASSERT_EQ(set_level(0), ErrorCode::none);
    EXPECT_EQ(serving.ask(join, 1).error_code, ErrorCode::unsupported_version);
    EXPECT_EQ(error_of_describe(), ErrorCode::unsupported_version);
    ASSERT_EQ(set_level(1), ErrorCode::none);
    EXPECT_EQ(serving.ask(join, 1).error_code, ErrorCode::none);
}

}  // namespace
}  // namespace moldau::api
