#include "cluster.h"

namespace moldau::controller {
namespace {

using namespace protocol;

void expect(const metadata::Partition& partition, std::int32_t leader, const std::vector<std::int32_t>& isr,
            const std::vector<std::int32_t>& eligible, const std::vector<std::int32_t>& last_leader = {}) {
    EXPECT_EQ(partition.leader, NodeId(leader));
    EXPECT_EQ(partition.isr, nodes(isr));
    EXPECT_EQ(partition.elr, nodes(eligible));
    EXPECT_EQ(partition.last_known_elr, nodes(last_leader));
}

class EligibleLeaders : public testing::Test {
 protected:
    /// One partition on brokers 1, 2 and 3 that needs two replicas in sync.
    void SetUp() override {
        cluster_.use_eligible_leaders();
        for (const std::int32_t id : {1, 2, 3}) cluster_.start_broker(id);
        cluster_.create_topic_on("topic", {{1, 2, 3}});
    }
    const metadata::Partition& partition() { return cluster_.partition("topic", 0); }
    void unfence(std::int32_t id) { ASSERT_FALSE(cluster_.send(cluster_.heartbeat_of(id)).is_fenced); }
    /// A new process of the broker registers. After a clean shutdown it knows the epoch of the last one.
    void restart(std::int32_t id, bool was_clean) {
        auto request = cluster_.registration(id, ++incarnation_);
        if (was_clean) request.previous_broker_epoch = cluster_.image().find_broker(NodeId(id))->epoch;
        auto outcome = cluster_.controller().handle(request, cluster_.context(), true);
        ASSERT_EQ(outcome.response.error_code, ErrorCode::none);
        cluster_.append(outcome.records);
    }
    void report_lost_volume(std::int32_t id) {
        AssignReplicasToDirsRequest request;
        request.broker_id = NodeId(id);
        request.broker_epoch = cluster_.image().find_broker(NodeId(id))->epoch;
        auto& directory = request.directories.emplace_back();
        directory.id = metadata::replaced_directory;
        auto& topic = directory.topics.emplace_back();
        topic.topic_id = cluster_.image().find_topic(std::string_view("topic"))->id;
        topic.partitions.emplace_back();
        ASSERT_EQ(cluster_.send(request).error_code, ErrorCode::none);
    }
    ErrorCode change_min_in_sync(metadata::ResourceType type, const std::string& name,
                                 const std::optional<std::string>& value) {
        IncrementalAlterConfigsRequest request;
        auto& resource = request.resources.emplace_back();
        resource.resource_type = static_cast<std::int8_t>(type);
        resource.resource_name = name;
        auto& config = resource.configs.emplace_back();
        config.name = "min.insync.replicas";
        config.config_operation = value ? 0 : 1;
        config.value.reset();
        if (value) config.value = Text(*value);
        return cluster_.send(request).responses.at(0).error_code;
    }

    Cluster cluster_{{{"min.insync.replicas", "2"}}};
    std::uint64_t incarnation_ = 1;
};

TEST_F(EligibleLeaders, ReplicasThatLeaveBelowMinInSyncStayEligible) {
    cluster_.fence(3);
    expect(partition(), 1, {1, 2}, {});
    cluster_.fence(2);
    expect(partition(), 1, {1}, {2});
    cluster_.fence(1);
    expect(partition(), -1, {}, {1, 2}, {1});
}

TEST_F(EligibleLeaders, OneOfThemLeadsWithoutLossWhenNoneIsInSync) {
    for (const std::int32_t id : {3, 2, 1}) cluster_.fence(id);
    unfence(3);
    expect(partition(), -1, {}, {1, 2}, {1});
    unfence(2);
    expect(partition(), 2, {2}, {1});
    EXPECT_EQ(partition().leader_recovery_state, metadata::LeaderRecoveryState::recovered);
}

TEST_F(EligibleLeaders, LostVolumeLeavesPartitionToEligibleReplica) {
    for (const std::int32_t id : {3, 2}) cluster_.fence(id);
    restart(1, false);
    report_lost_volume(1);
    unfence(1);
    unfence(3);
    expect(partition(), -1, {}, {2}, {1});
    unfence(2);
    expect(partition(), 2, {2}, {});
}

TEST_F(EligibleLeaders, FencedReplicasOfNewPartitionAreEligibleOnlyBelowMinInSync) {
    cluster_.fence(3);
    cluster_.create_topic_on("enough", {{1, 2, 3}});
    expect(cluster_.partition("enough", 0), 1, {1, 2}, {});
    cluster_.fence(2);
    cluster_.create_topic_on("alone", {{1, 3, 2}});
    expect(cluster_.partition("alone", 0), 1, {1}, {2, 3});

    CreatePartitionsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = "enough";
    topic.count = 2;
    topic.assignments.reset();
    ASSERT_EQ(cluster_.send(request).results.at(0).error_code, ErrorCode::none);
    expect(cluster_.partition("enough", 1), 1, {1}, {2, 3});

    cluster_.fence(1);
    unfence(3);
    expect(cluster_.partition("alone", 0), 3, {3}, {1, 2});
}

TEST_F(EligibleLeaders, CrashedReplicaLeadsIfTheOtherLosesItsVolume) {
    cluster_.fence(3);
    restart(2, false);
    expect(partition(), 1, {1}, {}, {2});
    unfence(2);
    restart(1, false);
    report_lost_volume(1);
    expect(partition(), 2, {2}, {});
}

TEST_F(EligibleLeaders, EnoughReplicasInSyncMakeThemSuperfluous) {
    cluster_.fence(3);
    cluster_.fence(2);
    unfence(3);
    EXPECT_EQ(cluster_.change_isr("topic", 0, {1, 3}).error_code, ErrorCode::none);
    expect(partition(), 1, {1, 3}, {});
}

TEST_F(EligibleLeaders, CrashedBrokerIsNoLongerEligibleIfAnotherServes) {
    for (const std::int32_t id : {3, 2}) cluster_.fence(id);
    restart(2, true);
    expect(partition(), 1, {1}, {2});
    restart(2, false);
    expect(partition(), 1, {1}, {}, {2});
}

TEST_F(EligibleLeaders, AfterACrashOfAllEachOfThemMayLead) {
    for (const std::int32_t id : {3, 2, 1}) cluster_.fence(id);
    for (const std::int32_t id : {1, 2}) restart(id, false);
    expect(partition(), -1, {}, {1, 2}, {1});
    unfence(2);
    expect(partition(), 2, {2}, {1});
    EXPECT_EQ(partition().leader_recovery_state, metadata::LeaderRecoveryState::recovered);
}

// Apache Kafka's controllers leave such partitions behind.
TEST_F(EligibleLeaders, LastLeaderLeadsAgainWhenAllMayHaveLostRecords) {
    for (const std::int32_t id : {3, 2, 1}) cluster_.fence(id);
    PartitionChangeRecord none_eligible;
    none_eligible.topic_id = cluster_.image().find_topic("topic")->id;
    none_eligible.partition_id = PartitionIndex(0);
    none_eligible.eligible_leader_replicas.emplace();
    cluster_.append({{none_eligible, 2}});
    expect(partition(), -1, {}, {}, {1});
    unfence(2);
    expect(partition(), -1, {}, {}, {1});
    unfence(1);
    expect(partition(), 1, {1}, {});
    EXPECT_EQ(partition().leader_recovery_state, metadata::LeaderRecoveryState::recovering);
}

// The others may never return. Here, records that were acknowledged survive a crash.
TEST_F(EligibleLeaders, BrokerThatReturnsAloneAfterACrashOfAllStaysInSync) {
    cluster_.fail_over();
    restart(2, false);
    expect(partition(), 1, {1, 2, 3}, {});
}

TEST_F(EligibleLeaders, OnlyReplicaStaysInSyncOverACrash) {
    cluster_.create_topic_on("single", {{3}});
    restart(3, false);
    expect(cluster_.partition("single", 0), -1, {3}, {}, {3});
    unfence(3);
    expect(cluster_.partition("single", 0), 3, {3}, {});
    EXPECT_EQ(cluster_.partition("single", 0).leader_recovery_state, metadata::LeaderRecoveryState::recovered);
}

TEST_F(EligibleLeaders, ChangedMinInSyncClearsThem) {
    cluster_.create_topic_on("other", {{1, 2, 3}});
    for (const std::int32_t id : {3, 2}) cluster_.fence(id);
    EXPECT_EQ(change_min_in_sync(metadata::ResourceType::topic, "topic", "1"), ErrorCode::none);
    EXPECT_EQ(cluster_.record<ClearElrRecord>(1).topic_name, "topic");
    expect(partition(), 1, {1}, {});
    expect(cluster_.partition("other", 0), 1, {1}, {2});
    EXPECT_EQ(change_min_in_sync(metadata::ResourceType::broker, "", "3"), ErrorCode::none);
    EXPECT_EQ(cluster_.record<ClearElrRecord>(1).topic_name, "");
    expect(cluster_.partition("other", 0), 1, {1}, {});
}

TEST_F(EligibleLeaders, MinInSyncIsTheSameForAllBrokers) {
    EXPECT_EQ(change_min_in_sync(metadata::ResourceType::broker, "1", "1"), ErrorCode::invalid_config);
    EXPECT_EQ(change_min_in_sync(metadata::ResourceType::broker, "", std::nullopt), ErrorCode::invalid_config);
}

TEST_F(EligibleLeaders, TopicCreatedWithItsOwnMinInSyncClearsThemAfterItsSetting) {
    CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = "new";
    topic.num_partitions = topic.replication_factor = 1;
    topic.configs.push_back({.name = "min.insync.replicas", .value = Text("1")});
    ASSERT_EQ(cluster_.send(request).topics.at(0).error_code, ErrorCode::none);
    ASSERT_EQ(cluster_.last_records.size(), 4U);
    EXPECT_EQ(cluster_.record<ClearElrRecord>(2).topic_name, "new");
}

TEST_F(EligibleLeaders, LoweredFeatureClearsThemWithTheNextChange) {
    cluster_.fence(3);
    cluster_.fence(2);
    EXPECT_EQ(cluster_.update_feature(metadata::elr_version_feature, 0), ErrorCode::invalid_update_version);
    constexpr std::int8_t safe_downgrade = 2;
    EXPECT_EQ(cluster_.update_feature(metadata::elr_version_feature, 0, safe_downgrade), ErrorCode::none);
    expect(partition(), 1, {1}, {2});
    unfence(2);
    EXPECT_EQ(cluster_.change_isr("topic", 0, {1, 2}).error_code, ErrorCode::none);
    expect(partition(), 1, {1, 2}, {});
}

TEST(EligibleLeadersFeature, UpgradeSettlesMinInSyncOfTheClusterFirst) {
    Cluster cluster({{"min.insync.replicas", "2"}});
    cluster.start_broker(1);
    ConfigRecord own;
    own.resource_type = static_cast<std::int8_t>(metadata::ResourceType::broker);
    own.resource_name = "1";
    own.name = "min.insync.replicas";
    own.value = Text("3");
    cluster.append({{own, 0}});
    cluster.use_eligible_leaders();
    ASSERT_EQ(cluster.last_records.size(), 3U);
    EXPECT_EQ(cluster.record<ConfigRecord>(0).resource_name, "");
    EXPECT_EQ(cluster.record<ConfigRecord>(0).value, Text("2"));
    EXPECT_EQ(cluster.record<ConfigRecord>(1).resource_name, "1");
    EXPECT_FALSE(cluster.record<ConfigRecord>(1).value);
    EXPECT_EQ(cluster.record<FeatureLevelRecord>(2).name, metadata::elr_version_feature);
}

TEST(EligibleLeadersFeature, NeedsMetadataVersion23) {
    Cluster cluster({}, 1, 22);
    EXPECT_EQ(cluster.update_feature(metadata::elr_version_feature, 1), ErrorCode::invalid_update_version);
    EXPECT_EQ(cluster.update_feature(metadata::metadata_version_feature, 23), ErrorCode::none);
    EXPECT_EQ(cluster.update_feature(metadata::elr_version_feature, 1), ErrorCode::none);
}

TEST(EligibleLeadersFeature, FirstControllerOfAClusterSetsMinInSync) {
    const Controller controller({NodeId(1), cluster_id, {{"min.insync.replicas", "2"}}}, {}, 0);
    const Records records = controller.activate();
    const auto& setting = std::get<ConfigRecord>(records.at(records.size() - 2).record);
    EXPECT_EQ(setting.name, "min.insync.replicas");
    EXPECT_EQ(setting.value, Text("2"));
}

}  // namespace
}  // namespace moldau::controller
