#include <algorithm>

#include <fmt/format.h>

#include <moldau/config/config_def.h>
#include <moldau/config/java_classes.h>
#include <moldau/config/listeners.h>
#include <moldau/config/supported.h>

namespace moldau::metadata {
namespace {

struct ClassSetting {
    std::string_view key;
    ForeignClass::Role role;
    /// The values that Moldau implements, separated by commas. "*" is any class of Kafka's own.
    std::string_view built_in;
    std::string_view remedy;
};

constexpr std::string_view use_own_class = "remove it, or name one of Apache Kafka's own";
constexpr std::string_view use_rules = "leave it empty, and define the checks with 'moldau rule set'";
constexpr std::string_view use_prometheus = "remove it, and let Prometheus read /metrics";

constexpr ClassSetting class_settings[] = {
    {"alter.config.policy.class.name", ForeignClass::Role::decides, "", use_rules},
    {"authorizer.class.name", ForeignClass::Role::decides, standard_authorizer,
     "org.apache.kafka.metadata.authorizer.StandardAuthorizer enforces the cluster's ACLs"},
    {"create.topic.policy.class.name", ForeignClass::Role::decides, "", use_rules},
    {"group.consumer.assignors", ForeignClass::Role::decides,
     "uniform, range, org.apache.kafka.coordinator.group.assignor.UniformAssignor, "
     "org.apache.kafka.coordinator.group.assignor.RangeAssignor",
     "the assignors are uniform and range"},
    {"group.share.assignors", ForeignClass::Role::decides, "simple, *", "the only assignor is simple"},
    {"group.share.dlq.manager.class.name", ForeignClass::Role::decides, "*", use_own_class},
    {"group.share.persister.class.name", ForeignClass::Role::decides, "*", use_own_class},
    {"group.streams.assignors", ForeignClass::Role::decides, "sticky, *", "the only assignor is sticky"},
    {"group.streams.topology.description.plugin.class", ForeignClass::Role::optional, "", "remove it"},
    {"kafka.metrics.reporters", ForeignClass::Role::optional, "", use_prometheus},
    {"metric.reporters", ForeignClass::Role::optional, "*", use_prometheus},
    {"security.providers", ForeignClass::Role::optional, "", "remove it, because OpenSSL provides the cryptography"},
};

/// All other settings of the type CLASS belong to SASL, TLS, principals and quotas.
constexpr ClassSetting security_class_setting{"", ForeignClass::Role::secures, "*", use_own_class};

const ClassSetting* find_class_setting(const ConfigDef& def) {
    const auto* found = std::ranges::find(class_settings, def.name, &ClassSetting::key);
    if (found != std::end(class_settings)) return found;
    return def.type == ConfigType::class_name ? &security_class_setting : nullptr;
}

bool has_security(const Properties& properties) {
    const Result<ListenerSettings> listeners = parse_listeners(properties);
    if (!listeners || !property_of(properties, "authorizer.class.name").empty()) return true;
    const auto is_secured = [&](const std::string& name) {
        return protocol_of(properties, *listeners, name) != SecurityProtocol::plaintext;
    };
    return std::ranges::any_of(listeners->bound, is_secured, &ListenerAddress::name) ||
           std::ranges::any_of(listeners->controllers, is_secured) || properties.contains("moldau.http.security");
}

bool is_built_in(const ClassSetting& setting, std::string_view name) {
    return std::ranges::any_of(parse_list(setting.built_in), [name](const std::string& known) {
        return known == "*" ? name.starts_with("org.apache.kafka.") : known == name;
    });
}

}  // namespace

std::vector<ForeignClass> find_foreign_classes(const Properties& properties) {
    std::vector<ForeignClass> found;
    for (const auto& [key, value] : properties) {
        const ConfigDef* def = find_broker_config(key);
        const ClassSetting* setting = def == nullptr ? nullptr : find_class_setting(*def);
        if (setting == nullptr) continue;
        for (const std::string& name : def->type == ConfigType::list ? parse_list(value) : std::vector{value}) {
            if (trimmed(name).empty() || is_built_in(*setting, trimmed(name))) continue;
            const bool is_needed = setting->role == ForeignClass::Role::secures && has_security(properties);
            found.push_back({key, is_needed ? ForeignClass::Role::decides : setting->role,
                             fmt::format("{}={}: Moldau does not run Java classes; {}", key, name, setting->remedy)});
        }
    }
    return found;
}

}  // namespace moldau::metadata
