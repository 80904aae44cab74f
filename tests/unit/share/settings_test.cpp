#include <gtest/gtest.h>

#include <moldau/share/settings.h>

namespace moldau::share {
namespace {

ShareSettings settings_with(const std::map<std::string, std::string>& own, std::int16_t level = 2) {
    metadata::Image image;
    image.features.set("share.version", level);
    metadata::ConfigMap map;
    for (const auto& [key, value] : own) map.set(key, value);
    image.configs.set({metadata::ResourceType::group, "g"}, map);
    const metadata::Properties file;
    return BrokerShareSettings({image, NodeId(1), file}).of_group(image, "g");
}

TEST(ShareSettings, GroupValuesAreClampedToTheBrokersBounds) {
    const DeliveryRules rules = settings_with({{"share.record.lock.duration.ms", "1000"},
                                               {"share.delivery.count.limit", "3"},
                                               {"share.renew.acknowledge.enable", "FALSE"}})
                                    .rules;
    EXPECT_EQ(rules.lock_duration_ms, 15'000);
    EXPECT_EQ(rules.count_limit, 3);
    EXPECT_EQ(rules.max_locks, 2'000);
    EXPECT_FALSE(rules.allows_renewal);
}

TEST(ShareSettings, DeadLettersNeedLevelTwo) {
    const std::map<std::string, std::string> own{{"errors.deadletterqueue.topic.name", "dlq.jobs"}};
    EXPECT_FALSE(settings_with(own, 1).rules.has_dead_letters);
    EXPECT_EQ(settings_with(own, 2).dead_letter_topic, "dlq.jobs");
}

TEST(OffsetResets, DurationsAreThoseOfIso8601) {
    const std::map<std::string, std::int64_t> valid{
        {"PT1H", 3'600'000}, {"p2d", 172'800'000}, {"PT0.25S", 250}, {"P1DT1M", 86'460'000}, {"PT90S", 90'000}};
    for (const auto& [text, ms] : valid)
        EXPECT_EQ(parse_offset_reset("by_duration:" + text).value_or(OffsetReset()).age_ms, ms) << text;
    for (const std::string text : {"", "P", "PT", "P1H", "PT1D", "PT1S1M", "PT-1S", "PT1.5H", "P99999999999D", "1H"})
        EXPECT_FALSE(parse_offset_reset("by_duration:" + text)) << text;
    EXPECT_EQ(parse_offset_reset(" Earliest ")->kind, OffsetReset::Kind::earliest);
}

}  // namespace
}  // namespace moldau::share
