#include <gtest/gtest.h>

#include <moldau/metadata/configs.h>
#include <moldau/metadata/setting_warnings.h>

namespace moldau::metadata {
namespace {

class SettingWarningsTest : public testing::Test {
 protected:
    /// Returns the new warnings, one per line.
    std::string set(const ConfigResource& resource, const std::string& key, const std::string& value) {
        ConfigMap settings = image_.configs_of(resource);
        settings.set(key, value);
        image_.configs.set(resource, settings);
        std::string lines;
        for (const std::string& warning : warnings_.update(image_, {resource})) lines += warning + "\n";
        return lines;
    }

    const ConfigResource all_{ResourceType::broker, ""};
    const Properties file_{{"log.retention.hours", "1"}, {"min.insync.replicas", "2"}};
    Image image_;
    SettingWarnings warnings_{NodeId(1), file_};
};

TEST_F(SettingWarningsTest, OverriddenValueOfTheFileIsReportedOnce) {
    EXPECT_EQ(set(all_, "min.insync.replicas", "2"), "");
    EXPECT_TRUE(set(all_, "min.insync.replicas", "1").starts_with("min.insync.replicas=2 in this node's file"));
    EXPECT_EQ(set(all_, "log.retention.ms", "3600000"), "");
    EXPECT_EQ(set({ResourceType::broker, "2"}, "log.retention.ms", "5"), "");
    EXPECT_EQ(set({ResourceType::broker, "1"}, "log.retention.ms", "5"),
              "log.retention.hours=1 in this node's file does not count, because the cluster's metadata has "
              "log.retention.ms=5; 'moldau config alter --broker 1' changes that\n");
}

TEST_F(SettingWarningsTest, SettingsWithoutEffectAreReportedOnce) {
    EXPECT_TRUE(set(all_, "num.replica.fetchers", "2").contains("has no effect"));
    EXPECT_TRUE(set(all_, "max.connections", "9").contains("only this node's file counts"));
    EXPECT_TRUE(set({ResourceType::broker, "1"}, "cordoned.log.dirs", "/nowhere").contains("/nowhere"));
    EXPECT_EQ(set(all_, "leader.replication.throttled.rate", "1000"), "");
    EXPECT_EQ(set({ResourceType::topic, "a"}, "flush.ms", "1"),
              "flush.ms is set for topic a, but has no effect in Moldau\n");
    EXPECT_EQ(set({ResourceType::topic, "b"}, "flush.ms", "1"), "");
}

TEST(FileWarnings, InternalAndPerListenerSettingsWithoutEffectAreListed) {
    const auto review = review_properties({{"group.streams.num.warmup.replicas", "2"},
                                           {"listener.name.plaintext.connections.max.idle.ms", "5000"},
                                           {"log.initial.task.delay.ms", "1"}});
    EXPECT_EQ(review.later, (std::vector<std::string>{"group.streams.num.warmup.replicas",
                                                      "listener.name.plaintext.connections.max.idle.ms"}));
}

TEST(FileWarnings, SettingsOfTheOtherRoleAreNamed) {
    Properties file{{"delete.topic.enable", "false"}, {"offsets.topic.num.partitions", "3"}};
    file["process.roles"] = "broker,controller";
    EXPECT_TRUE(warnings_about_roles(file).empty());
    file["process.roles"] = "broker";
    EXPECT_TRUE(warnings_about_roles(file).at(0).starts_with("delete.topic.enable: only the controllers'"));
    file["process.roles"] = "controller";
    EXPECT_TRUE(warnings_about_roles(file).at(0).starts_with("offsets.topic.num.partitions: only the brokers'"));
}

}  // namespace
}  // namespace moldau::metadata
