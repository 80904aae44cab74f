#include <algorithm>
#include <array>
#include <utility>

#include <moldau/base/nearest.h>
#include <moldau/config/config_def.h>
#include <moldau/config/rule_keys.h>

#include "config_tables.h"

namespace moldau::metadata {

namespace {

std::vector<ConfigDef> joined_broker_tables() {
    std::vector<ConfigDef> all;
    for (const auto table : {coordinator_config_table, lake_config_table, log_config_table, security_config_table, server_config_table})
        all.insert(all.end(), table.begin(), table.end());
    std::ranges::sort(all, {}, &ConfigDef::name);
    return all;
}

std::string_view behind(std::span<const BrokerKey> table, std::string_view key) {
    const auto found = std::ranges::lower_bound(table, key, {}, &BrokerKey::name);
    return found == table.end() || found->name != key ? std::string_view{} : found->broker_key;
}

}  // namespace

std::string_view name_of(ConfigType type) {
    constexpr std::array names{"UNKNOWN", "BOOLEAN", "STRING", "INT",   "SHORT",
                               "LONG",    "DOUBLE",  "LIST",   "CLASS", "PASSWORD"};
    return names.at(std::to_underlying(type));
}

std::span<const ConfigDef> broker_configs() {
    static const std::vector<ConfigDef> all = joined_broker_tables();
    return all;
}

std::span<const ConfigDef> topic_configs() {
    return topic_config_table;
}
std::span<const ConfigDef> group_configs() {
    return group_config_table;
}
std::span<const ConfigDef> client_metrics_configs() {
    return client_metrics_config_table;
}

std::span<const ConfigDef> config_table(ResourceType type) {
    switch (type) {
        case ResourceType::topic:
            return topic_configs();
        case ResourceType::broker:
            return broker_configs();
        case ResourceType::client_metrics:
            return client_metrics_configs();
        case ResourceType::group:
            return group_configs();
        case ResourceType::unknown:
        case ResourceType::broker_logger:
            break;
    }
    return {};
}

bool is_supported_config(ResourceType type, std::string_view name) {
    return type == ResourceType::broker || find_config(config_table(type), name) != nullptr;
}

const ConfigDef* find_config(std::span<const ConfigDef> table, std::string_view name) {
    const auto found = std::ranges::lower_bound(table, name, {}, &ConfigDef::name);
    return found == table.end() || found->name != name ? nullptr : &*found;
}

const ConfigDef* find_broker_config(std::string_view name) {
    static constexpr ConfigDef rule_part{"moldau.rule.*", ConfigType::string,
                                         nullptr,         {},
                                         Importance::low, Dynamic::cluster_wide,
                                         Standing::works, "One condition of a topic rule. Set by 'moldau rule set'."};
    if (is_rule_key(name)) return &rule_part;
    constexpr std::string_view prefix = "listener.name.";
    if (!name.starts_with(prefix)) return find_config(broker_configs(), name);
    // What is left after the listener's name, and perhaps after the mechanism's.
    for (int level = 0; level < 2; ++level) {
        const std::size_t dot = name.find('.', level == 0 ? prefix.size() : 0);
        if (dot == std::string_view::npos) return nullptr;
        name.remove_prefix(dot + 1);
        if (const ConfigDef* found = find_config(broker_configs(), name)) return found;
    }
    return nullptr;
}

const ConfigDef* find_config(ResourceType type, std::string_view name) {
    return type == ResourceType::broker ? find_broker_config(name) : find_config(config_table(type), name);
}

bool has_no_effect(ResourceType type, std::string_view name) {
    const ConfigDef* def = find_config(type, name);
    if (def == nullptr) return false;
    // Only the settings of TLS and SASL can differ between listeners.
    const bool is_per_listener = def->name.starts_with("ssl.") || def->name.starts_with("sasl.") ||
                                 def->name == "connections.max.reauth.ms" || def->name == "principal.builder.class" ||
                                 def->name.starts_with("moldau.oauthbearer.");
    return def->standing != Standing::works || (name.starts_with("listener.name.") && !is_per_listener);
}

bool has_no_dynamic_effect(ResourceType type, std::string_view name) {
    if (has_no_effect(type, name)) return true;
    const ConfigDef* def = find_config(type, name);
    if (def == nullptr || (name.starts_with("listener.name.") && is_altered_per_listener(*def))) return false;
    return def->name.starts_with("ssl.") || def->name.starts_with("sasl.") || def->name == "principal.builder.class";
}

bool is_read_at_start(std::string_view name) {
    if (const ConfigDef* def = find_broker_config(name); def != nullptr && is_altered_per_listener(*def)) return false;
    return name == "listeners" || name == "listener.security.protocol.map" || name.starts_with("listener.name.") ||
           name == "max.connection.creation.rate" || name.starts_with("max.connections") || name == "config.providers";
}

bool is_altered_per_listener(const ConfigDef& def) {
    return def.name.starts_with("ssl.keystore.") || def.name.starts_with("ssl.truststore.") ||
           def.name == "ssl.key.password";
}

std::optional<std::string_view> nearest_config(std::span<const ConfigDef> table, std::string_view name) {
    std::vector<std::string_view> names;
    for (const ConfigDef& def : table) names.push_back(def.name);
    // Keys are in lower case: letter case is never what is meant.
    return nearest_name(names, lower_case(name));
}

std::vector<ConfigSynonym> broker_synonyms(std::string_view key) {
    constexpr std::int64_t minute_ms = 60'000;
    constexpr std::int64_t hour_ms = 60 * minute_ms;
    static const std::vector<std::vector<ConfigSynonym>> families{
        {{"log.retention.ms", 1}, {"log.retention.minutes", minute_ms}, {"log.retention.hours", hour_ms}},
        {{"log.roll.ms", 1}, {"log.roll.hours", hour_ms}},
        {{"log.roll.jitter.ms", 1}, {"log.roll.jitter.hours", hour_ms}},
    };
    for (const auto& family : families) {
        if (std::ranges::count(family, key, &ConfigSynonym::name) > 0) return family;
    }
    if (key == "log.flush.interval.ms") return {{key, 1}, {"log.flush.scheduler.interval.ms", 1}};
    return {{key, 1}};
}

std::string_view broker_key_of_topic_key(std::string_view topic_key) {
    return behind(topic_broker_keys, topic_key);
}
std::string_view broker_key_of_group_key(std::string_view group_key) {
    return behind(group_broker_keys, group_key);
}

}  // namespace moldau::metadata
