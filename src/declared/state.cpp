#include <algorithm>
#include <cctype>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/client/schemas_topic.h>
#include <moldau/config/rule_keys.h>
#include <moldau/declared/state.h>
#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/replication_defaults.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/metadata/topic_name.h>

namespace moldau::declared {

using namespace client;

bool matches_any(const NamePatterns& patterns, std::string_view name) {
    return std::ranges::any_of(patterns, [name](std::string_view pattern) {
        return pattern.ends_with('*') ? name.starts_with(pattern.substr(0, pattern.size() - 1)) : name == pattern;
    });
}

std::string quota_name(const QuotaEntity& entity) {
    std::vector<std::string> parts;
    for (const auto& [type, name] : entity)
        parts.insert(parts.begin(), fmt::format("{} {}", type, name ? *name : default_quota_name));
    return fmt::to_string(fmt::join(parts, ", "));
}

std::string resource_key(metadata::AclResource resource) {
    std::string key(name_of(resource));
    key.front() = static_cast<char>(std::tolower(key.front()));
    return key;
}

bool is_cluster_topic(std::string_view name) {
    return metadata::is_broker_state(name) || name == schemas_topic;
}

bool is_transient_setting(std::string_view name) {
    const bool is_throttle =
        name.ends_with(".replication.throttled.rate") || name.ends_with(".replication.throttled.replicas");
    return (is_throttle && !metadata::is_rule_key(name)) || name == metadata::drained_brokers_key ||
           name == "moldau.balance.paused" || name == metadata::clone_key || name == metadata::backup_owner_key ||
           name == metadata::min_in_sync_chosen_key || name == metadata::next_generation_key;
}

}  // namespace moldau::declared
