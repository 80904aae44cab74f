#include "core/round_plan.h"

#include <gtest/gtest.h>

namespace moldau::mirror {
namespace {

Selection selection_of_everything() {
    return Selection::compile({.topics_include = {".*"}, .topics_exclude = {}}).value();
}

TEST(MirrorSelection, NeverHasTopicsOfCoordinators) {
    const Selection selection = selection_of_everything();
    EXPECT_TRUE(selection.has_topic("_schemas"));
    for (const char* name : {"__consumer_offsets", "__transaction_state", "__remote_log_metadata"})
        EXPECT_FALSE(selection.has_topic(name)) << name;
}

TEST(MirrorSelection, AllowsOnlyWholeAddresses) {
    const std::vector<std::string> allowed{"*.old.example", "single:9092"};
    EXPECT_TRUE(is_allowed_address(allowed, "B1.Old.Example", 9093));
    EXPECT_TRUE(is_allowed_address(allowed, "single", 9092));
    EXPECT_FALSE(is_allowed_address(allowed, "single", 9093));
    EXPECT_FALSE(is_allowed_address(allowed, "b1.old.example.other", 9092));
    EXPECT_FALSE(is_allowed_address({}, "single", 9092));
}

TEST(MirrorRound, CopiesOverridesAndEffectiveRetentionButNotSettingsOfReplication) {
    const SourceSettings source{{"retention.ms", {"-3600000", false}},  {"segment.bytes", {"2000000", false}},
                                {"segment.ms", {"5000", true}},         {"min.insync.replicas", {"3", true}},
                                {"vendor.placement", {"east", true}},   {"cleanup.policy", {"compact", true}},
                                {"moldau.mirror.name", {"other", true}}};
    metadata::ConfigMap own;
    own.set("cleanup.policy", "compact");
    own.set("flush.ms", "1");
    own.set("min.insync.replicas", "2");
    EXPECT_EQ(changes_of_settings(source, own, selection_of_everything()),
              (SettingChanges{{"flush.ms", std::nullopt}, {"retention.ms", "-1"}, {"segment.ms", "5000"}}));
}

TEST(MirrorRound, InheritsAgainOnlyWhatSourceHasLeftAtTheDefault) {
    metadata::ConfigMap own;
    own.set("cleanup.policy", "compact");
    const SettingChanges attachment{{"cleanup.policy", "delete"}, {"retention.bytes", "7"}, {"retention.ms", "5"}};
    const auto defaults = [](std::string_view key) { return key == "cleanup.policy" ? "delete" : "5"; };
    const std::vector<std::string> inherited = inherited_settings({}, attachment, own, defaults);
    EXPECT_EQ(inherited, std::vector<std::string>{"retention.ms"});
    own.set("retention.ms", "5");
    EXPECT_EQ(inherited_settings(inherited, {}, own, nullptr), inherited);
    EXPECT_TRUE(inherited_settings(inherited, {{"retention.ms", "6"}}, own, nullptr).empty());
}

TEST(MirrorRound, OffsetStaysInCopyAndMovesBackOnlyIfSourcesMoves) {
    const LogRange committed{Offset(10), Offset(50)};
    EXPECT_EQ(offset_to_commit({Offset(70), {}, {}}, committed), Offset(50));
    EXPECT_EQ(offset_to_commit({Offset(3), {}, {}}, committed), Offset(10));
    EXPECT_EQ(offset_to_commit({Offset(20), Offset(20), Offset(30)}, committed), std::nullopt);
    EXPECT_EQ(offset_to_commit({Offset(20), Offset(30), Offset(30)}, committed), Offset(20));
    EXPECT_EQ(offset_to_commit({Offset(20), Offset(15), Offset(30)}, committed), Offset(20));
}

TEST(MirrorRound, AttachesOnlyRelatedTopicsWithSeparateEpochs) {
    const TopicHistory former{Uuid::from_halves(1, 1), {}, LeaderEpoch(7)};
    TopicHistory promoted{
        Uuid::from_halves(2, 2), {.source_id = former.id, .first_own_epoch = LeaderEpoch(20'000)}, LeaderEpoch(20'001)};
    EXPECT_EQ(obstacle_to_attachment(former, promoted), "");
    EXPECT_NE(obstacle_to_attachment({former.id, {}, LeaderEpoch(20'000)}, promoted), "");
    promoted.mirror.source_id = Uuid::from_halves(3, 3);
    EXPECT_NE(obstacle_to_attachment(former, promoted), "");
}

}  // namespace
}  // namespace moldau::mirror
