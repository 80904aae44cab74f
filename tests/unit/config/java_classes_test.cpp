#include <gtest/gtest.h>

#include <moldau/config/config_def.h>
#include <moldau/config/java_classes.h>

namespace moldau::metadata {
namespace {

std::vector<ForeignClass> classes_in(std::string_view key, std::string_view value) {
    return find_foreign_classes({{std::string(key), std::string(value)}});
}

TEST(JavaClasses, EverySettingThatNamesAClassIsChecked) {
    for (const ConfigDef& def : broker_configs()) {
        const bool names_class = def.type == ConfigType::class_name || def.name.ends_with(".class") ||
                                 def.name.ends_with(".class.name") || def.name.ends_with(".assignors") ||
                                 def.name.ends_with(".reporters") || def.name == "security.providers";
        // Tiered storage checks its own two when it is enabled.
        if (!names_class || def.name.starts_with("remote.log.") || !check_value(def, "com.example.Plugin")) continue;
        const std::vector<ForeignClass> found = classes_in(def.name, "com.example.Plugin");
        ASSERT_EQ(found.size(), 1U) << def.name;
        EXPECT_TRUE(found.front().message.starts_with(std::string(def.name) + "=com.example.Plugin"));
        if (def.default_value != nullptr) EXPECT_TRUE(classes_in(def.name, def.default_value).empty()) << def.name;
    }
}

TEST(JavaClasses, AssignorsAreKafkasOwnByNameOrClass) {
    constexpr std::string_view key = "group.consumer.assignors";
    EXPECT_TRUE(classes_in(key, "range, org.apache.kafka.coordinator.group.assignor.UniformAssignor").empty());
    for (const char* other : {"uniform,sticky", "org.apache.kafka.clients.consumer.RangeAssignor"}) {
        const std::vector<ForeignClass> found = classes_in(key, other);
        ASSERT_EQ(found.size(), 1U) << other;
        EXPECT_EQ(found.front().role, ForeignClass::Role::decides);
    }
}

TEST(JavaClasses, ListenersOwnSettingIsChecked) {
    Properties file{{"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"},
                    {"controller.listener.names", "CONTROLLER"},
                    {"listener.name.sasl_ssl.plain.sasl.server.callback.handler.class", "com.example.A"}};
    EXPECT_EQ(find_foreign_classes(file).at(0).role, ForeignClass::Role::secures);
    file["listener.security.protocol.map"] = "PLAINTEXT:SASL_SSL,CONTROLLER:PLAINTEXT";
    EXPECT_EQ(find_foreign_classes(file).at(0).role, ForeignClass::Role::decides);
}

TEST(JavaClasses, SettingOfOneClassIsNoList) {
    EXPECT_EQ(classes_in("authorizer.class.name", ",").size(), 1U);
}

}  // namespace
}  // namespace moldau::metadata
