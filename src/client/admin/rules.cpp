#include <moldau/client/admin/cluster_layout.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/rules.h>
#include <moldau/metadata/topic_rules.h>

namespace moldau::client {

using runtime::Task;

namespace {

/// Returns the value of a setting among those that the brokers have described.
std::optional<std::string> ruled_value(const metadata::ConfigMap& values, std::string_view key) {
    const metadata::ConfigDef* def = metadata::find_config(metadata::topic_configs(), key);
    if (const std::string* value = values.find(key); value != nullptr && check_value(*def, *value)) return *value;
    // Brokers show an internal setting only where it is set.
    return def->default_value != nullptr ? std::optional<std::string>(def->default_value) : std::nullopt;
}

}  // namespace

Task<Outcome<Rules>> fetch_rules(Session& session) {
    CLI_CO_TRY(entries, co_await fetch_configs(session, {ConfigEntity::Kind::broker, ""}, {}));
    Rules rules;
    for (const ConfigEntry& entry : entries) {
        if (!metadata::is_rule_key(entry.name)) continue;
        const auto [rule, part] = metadata::RuleKey::of(entry.name);
        rules[std::string(rule)][std::string(part)] = entry.value.value_or("");
    }
    co_return rules;
}

Task<Outcome<std::vector<BrokenRule>>> find_broken_rules(Session& session, const Rules& rules) {
    std::vector<BrokenRule> broken;
    if (rules.empty()) co_return broken;
    metadata::ConfigMap cluster;
    for (const auto& [rule, parts] : rules)
        for (const auto& [part, value] : parts) cluster.set(metadata::RuleKey{rule, part}.text(), value);
    const metadata::TopicRules parsed(cluster);
    Moves running;
    if (auto moves = co_await fetch_running_moves(session)) running = std::move(*moves);
    CLI_CO_CHECK(co_await session.refresh(std::nullopt));
    const auto topics = session.cluster().topics;
    const std::set<std::string> keys = parsed.setting_keys();
    std::vector<std::string> asked = keys.empty() ? std::vector<std::string>() : keys_of(topics);
    CLI_CO_TRY(settings, co_await fetch_topic_settings(session, std::move(asked), {keys.begin(), keys.end()}));
    for (const auto& [name, topic] : topics) {
        metadata::TopicFacts facts{.name = name, .checks_name = true, .partitions = topic.partitions.size()};
        for (const auto& [index, partition] : topic.partitions) {
            const auto move = running.find({name, index});
            facts.replicas.insert(move == running.end() ? partition.replicas.size() : move->second.to.size());
        }
        facts.setting = [values = find_value(settings, name)](std::string_view key) {
            return values != nullptr ? ruled_value(*values, key) : std::nullopt;
        };
        for (auto& [rule, reason] : parsed.check(facts)) broken.push_back({name, std::move(rule), std::move(reason)});
    }
    co_return broken;
}

Json& write_rules(Json& json, const Rules& rules) {
    json.begin_array();
    for (const auto& [rule, parts] : rules) {
        json.begin_object().field("name", rule).key("parts").begin_object();
        for (const auto& [part, value] : parts) json.field(part, value);
        json.end_object().end_object();
    }
    return json.end_array();
}

Json& write_broken_rules(Json& json, const std::vector<BrokenRule>& broken) {
    json.begin_array();
    for (const auto& [topic, rule, reason] : broken)
        json.begin_object().field("topic", topic).field("rule", rule).field("reason", reason).end_object();
    return json.end_array();
}

}  // namespace moldau::client
