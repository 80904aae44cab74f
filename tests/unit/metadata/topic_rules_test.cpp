#include <gtest/gtest.h>

#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/node_kind.h>
#include <moldau/metadata/topic_rules.h>

namespace moldau::metadata {
namespace {

using Names = std::vector<std::string>;

Names broken_rules(const Properties& parts, const TopicFacts& topic) {
    ConfigMap cluster;
    for (const auto& [key, value] : parts) {
        EXPECT_TRUE(check_rule_setting("moldau.rule." + key, value)) << key;
        cluster.set("moldau.rule." + key, value);
    }
    Names names;
    for (const RuleViolation& each : TopicRules(cluster).check(topic)) names.push_back(each.rule);
    return names;
}

auto settings_from(Properties settings) {
    return
        [settings = std::move(settings)](std::string_view key) { return std::optional(settings.at(std::string(key))); };
}

bool rule_allows(const std::string& key, const std::string& allowed, const std::string& value) {
    return broken_rules({{"r.config." + key, allowed}}, {.name = "t", .setting = settings_from({{key, value}})})
        .empty();
}

TEST(TopicRules, LongestPrefixDecidesForEachPart) {
    const Properties rules{
        {"all.partitions", "1..4"}, {"all.replicas", "3"}, {"big.prefix", "big."}, {"big.partitions", "10.."}};
    EXPECT_EQ(broken_rules(rules, {.name = "bigger", .partitions = 10, .replicas = {3}}), Names{"all"});
    EXPECT_EQ(broken_rules(rules, {.name = "big.a", .partitions = 10, .replicas = {3}}), Names{});
    EXPECT_EQ(broken_rules(rules, {.name = "big.a", .partitions = 4, .replicas = {2, 3}}), (Names{"big", "all"}));
}

TEST(TopicRules, RulesWithEqualPrefixesAllApply) {
    EXPECT_EQ(broken_rules({{"a.partitions", "..2"}, {"b.partitions", "..3"}}, {.name = "t", .partitions = 4}),
              (Names{"a", "b"}));
}

TEST(TopicRules, PatternMatchesWholeNamesAndSparesOnlyInternalTopics) {
    for (const char* name : {"abc", "__consumer_offsets", "__remote_log_metadata", "_schemas"})
        EXPECT_EQ(broken_rules({{"r.pattern", "[a-z]+"}}, {name, true}), Names{}) << name;
    for (const char* name : {"abc1", "__mine"})
        EXPECT_EQ(broken_rules({{"r.pattern", "[a-z]+"}}, {name, true}), Names{"r"}) << name;
}

TEST(TopicRules, UnlimitedRetentionIsAboveEveryBound) {
    EXPECT_FALSE(rule_allows("retention.ms", "..1000", "-1"));
    EXPECT_FALSE(rule_allows("retention.bytes", "..1000", "-5"));
    EXPECT_TRUE(rule_allows("retention.ms", "1000..", "-1"));
    EXPECT_TRUE(rule_allows("retention.ms", "..1000 | -1", "-1"));
}

TEST(TopicRules, TableNamesAreLimitedToPrefixesAlsoIfTheTopicGivesTheName) {
    const auto allows = [](std::string_view topic, const char* mode, const char* name) {
        const auto setting = settings_from({{"moldau.table.mode", mode}, {"moldau.table.name", name}});
        return broken_rules({{"r.config.moldau.table.name", "shop_* | all"}}, {.name = topic, .setting = setting})
            .empty();
    };
    EXPECT_TRUE(allows("shop.orders", "text", ""));
    EXPECT_TRUE(allows("shop.orders", "text", "all"));
    EXPECT_FALSE(allows("shop.orders", "text", "bank_orders"));
    EXPECT_FALSE(allows("bank.orders", "text", ""));
    EXPECT_TRUE(allows("bank.orders", "off", ""));
}

TEST(TopicRules, InheritedLocalRetentionFollowsTheRetention) {
    const TopicFacts topic{.name = "t",
                           .setting = settings_from({{"local.retention.ms", "-2"}, {"retention.ms", "2000"}}),
                           .former_setting = settings_from({{"local.retention.ms", "-2"}, {"retention.ms", "500"}})};
    EXPECT_EQ(broken_rules({{"r.config.local.retention.ms", "..1000"}}, topic), Names{"r"});
}

TEST(TopicRules, SpellingsOfValuesAreEqual) {
    EXPECT_TRUE(rule_allows("cleanup.policy", "delete|compact,delete", "delete, compact"));
    EXPECT_FALSE(rule_allows("cleanup.policy", "delete", ""));
    EXPECT_TRUE(rule_allows("unclean.leader.election.enable", "false", "FALSE"));
    EXPECT_TRUE(rule_allows("min.cleanable.dirty.ratio", "0.1..0.5", "5e-1"));
    EXPECT_FALSE(rule_allows("min.insync.replicas", "2..", "+1"));
}

TEST(TopicRules, InvalidPartsAreRejectedWithTheReason) {
    for (const auto& [key, value, reason] : {std::array{"r.partitions", "1-5", "not a number"},
                                             {"r.partitions", "5..1", "is empty"},
                                             {"r.partitions", "0...5", "not a range"},
                                             {"r.replicas", "3|", "not a range"},
                                             {"r.replicas", "nan", "not a number"},
                                             {"r.pattern", "(", "no regular"},
                                             {"r.prefix", "a*", "plain text"},
                                             {"a.b.replicas", "3", "no dot"},
                                             {"r.config.retention.mss", "1", "retention.ms?"},
                                             {"r.config.cleanup.policy", "remove", "remove"}}) {
        const Result<> checked = check_rule_setting(std::string("moldau.rule.") + key, value);
        ASSERT_FALSE(checked) << key << value;
        EXPECT_TRUE(checked.error().message.contains(reason)) << checked.error().message;
    }
}

TEST(EnforcedSettings, AreRejectedBesideApacheKafka) {
    Image image;
    ControllerRegistration node;
    image.controllers.set(NodeId(3), node);
    EXPECT_TRUE(check_all_nodes_enforce(image, "retention.ms", "1"));
    for (const char* key : {"moldau.rule.r.replicas", "confluent.value.schema.validation", "moldau.drained.brokers"})
        EXPECT_FALSE(check_all_nodes_enforce(image, key, "1")) << key;
    EXPECT_FALSE(check_all_nodes_enforce(image, protected_key, "true"));
    EXPECT_TRUE(check_all_nodes_enforce(image, protected_key, "false"));
    node.features.push_back({std::string(moldau_feature), 0, 1});
    image.controllers.set(NodeId(3), node);
    EXPECT_TRUE(check_all_nodes_enforce(image, "moldau.rule.r.replicas", "1"));
    EXPECT_TRUE(check_all_nodes_enforce(image, protected_key, "true"));
}

}  // namespace
}  // namespace moldau::metadata
