#include <moldau/metadata/mirrors.h>
#include <moldau/metadata/node_kind.h>

#include "cluster.h"

namespace moldau::controller {
namespace {

class MirrorRules : public testing::Test {
 protected:
    using Code = protocol::ErrorCode;
    /// By the part of the key after "moldau.mirror.". An empty value removes the setting.
    using Changes = std::map<std::string, std::string>;

    void SetUp() override {
        auto request = cluster.registration(1);
        request.features.emplace_back().name = std::string(metadata::moldau_feature);
        ASSERT_EQ(cluster.send(request).error_code, Code::none);
        cluster.send(cluster.heartbeat_of(1));
        ASSERT_EQ(alter(metadata::ResourceType::broker, "", {{"dr.topics.include", ".*"}}), Code::none);
    }

    Code alter(metadata::ResourceType type, const std::string& name, const Changes& changes) {
        protocol::IncrementalAlterConfigsRequest request;
        auto& resource = request.resources.emplace_back();
        resource.resource_type = static_cast<std::int8_t>(type);
        resource.resource_name = name;
        for (const auto& [key, value] : changes) {
            auto& config = resource.configs.emplace_back();
            config.name = key.starts_with("moldau.") ? key : "moldau.mirror." + key;
            config.config_operation = value.empty() ? 1 : 0;
            config.value = protocol::Text(value);
        }
        return cluster.send(request).responses.at(0).error_code;
    }

    Code change(const Changes& changes) { return alter(metadata::ResourceType::topic, "t", changes); }
    Code move(const std::string& from, const std::string& to) {
        return change({{"expected.state", from}, {"state", to}});
    }

    Code create_copy(const std::string& source_epoch) {
        protocol::CreateTopicsRequest request;
        auto& topic = request.topics.emplace_back();
        topic.name = "t";
        topic.num_partitions = topic.replication_factor = 1;
        for (const auto& [key, value] : Changes{{"name", "dr"},
                                                {"state", "mirroring"},
                                                {"source.id", "AAAAAAAAAAEAAAAAAAAAAQ"},
                                                {"source.epoch", source_epoch}}) {
            auto& config = topic.configs.emplace_back();
            config.name = "moldau.mirror." + key;
            config.value = protocol::Text(value);
        }
        return cluster.send(request).topics.at(0).error_code;
    }

    std::int32_t epoch() { return cluster.partition("t", 0).leader_epoch.value(); }

    Cluster cluster;
};

TEST_F(MirrorRules, CopyOnlyUnchangedCopyAgain) {
    ASSERT_EQ(create_copy("50"), Code::none);
    const Changes again{{"expected.state", "mirroring"}, {"expected.epochs", "10050"}, {"copy.again", "true"}};
    ASSERT_EQ(change(again), Code::none);
    EXPECT_EQ(epoch(), 10'051);
    EXPECT_EQ(change(again), Code::invalid_update_version) << "a late request";
    ASSERT_EQ(move("mirroring", "promoted"), Code::none);
    EXPECT_EQ(change({{"expected.state", "promoted"}, {"copy.again", "true"}}), Code::invalid_config);
}

TEST_F(MirrorRules, CopyNoProtectedTopicAgain) {
    ASSERT_EQ(create_copy("50"), Code::none);
    ASSERT_EQ(change({{"moldau.protected", "true"}}), Code::none);
    EXPECT_EQ(change({{"expected.state", "mirroring"}, {"copy.again", "true"}}), Code::policy_violation);
}

TEST_F(MirrorRules, KeepLeaderEpochAboveSources) {
    ASSERT_EQ(create_copy("50"), Code::none);
    EXPECT_EQ(epoch(), 10'050);
    for (const char* seen : {"10049", "3"})
        ASSERT_EQ(change({{"expected.state", "mirroring"}, {"source.epoch", seen}}), Code::none);
    EXPECT_EQ(epoch(), 10'050);
    ASSERT_EQ(change({{"expected.state", "mirroring"}, {"source.epoch", "10050"}}), Code::none);
    EXPECT_EQ(epoch(), 20'050);
    ASSERT_EQ(move("mirroring", "promoted"), Code::none);
    cluster.fail_over();
    EXPECT_EQ(epoch(), 30'050);
    EXPECT_EQ(metadata::mirror_topic_of(cluster.image(), "t").foreign_end(), LeaderEpoch(30'050));
}

TEST_F(MirrorRules, RejectLateRequestsAndOtherTransitions) {
    EXPECT_EQ(create_copy("2000000000"), Code::invalid_config);
    ASSERT_EQ(create_copy("0"), Code::none);
    EXPECT_EQ(change({{"state", "promoted"}}), Code::invalid_config);
    EXPECT_EQ(change({{"expected.state", "mirroring"}, {"first.own.epoch", "1"}}), Code::invalid_config);
    ASSERT_EQ(move("mirroring", "paused"), Code::none);
    EXPECT_EQ(move("mirroring", "promoted"), Code::invalid_update_version);
    EXPECT_EQ(move("paused", "promoted"), Code::invalid_config);
    ASSERT_EQ(move("paused", "mirroring"), Code::none);
    EXPECT_EQ(change({{"expected.state", "mirroring"}, {"expected.epochs", "10000"}, {"state", "promoted"}}),
              Code::invalid_update_version);
    ASSERT_EQ(move("mirroring", "promoted"), Code::none);
    EXPECT_EQ(move("promoted", "paused"), Code::invalid_config);
}

TEST_F(MirrorRules, ReadOnlyTopicKeepsItsMirrorAndExcludesOtherBrokers) {
    ASSERT_EQ(create_copy("0"), Code::none);
    const Changes removal{{"dr.topics.include", ""}};
    EXPECT_EQ(alter(metadata::ResourceType::broker, "", removal), Code::invalid_config);
    EXPECT_NE(cluster.send(cluster.registration(2)).error_code, Code::none);
    ASSERT_EQ(move("mirroring", "promoted"), Code::none);
    EXPECT_EQ(cluster.send(cluster.registration(2)).error_code, Code::none);
    EXPECT_EQ(move("promoted", "mirroring"), Code::invalid_config);
    EXPECT_EQ(alter(metadata::ResourceType::broker, "", removal), Code::none);
}

}  // namespace
}  // namespace moldau::controller
