#include <moldau/client/admin/cluster_layout.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/rules.h>
#include <moldau/metadata/topic_rules.h>

namespace moldau::client {

using runtime::Task;

namespace {

/// By topic and key.
using RuledSettings = std::map<std::string, std::map<std::string, std::string, std::less<>>>;

/// The limit of a response's size would cut off the rest.
constexpr std::size_t ruled_topics_per_request = 1000;

Task<Outcome<RuledSettings>> fetch_ruled_settings(Session& session, const std::map<std::string, TopicInfo>& topics,
                                                  std::set<std::string> keys) {
    RuledSettings settings;
    for (auto next = topics.begin(); next != topics.end() && !keys.empty();) {
        std::vector<std::string> names;
        for (; next != topics.end() && names.size() < ruled_topics_per_request; ++next) names.push_back(next->first);
        const auto request = configs_request(ConfigEntity::Kind::topic, names, {keys.begin(), keys.end()});
        CLI_CO_TRY(answer, co_await session.call(request));
        for (const auto& result : answer->results) {
            if (result.error_code != protocol::ErrorCode::none) continue;
            auto& values = settings[result.resource_name.str()];
            for (const auto& config : result.configs) {
                const metadata::ConfigDef* def = metadata::find_config(metadata::topic_configs(), config.name);
                if (def != nullptr && config.value && check_value(*def, *config.value))
                    values[config.name.str()] = config.value->str();
            }
            // Brokers show an internal setting only where it is set.
            for (const std::string& key : keys)
                if (const char* value = metadata::find_config(metadata::topic_configs(), key)->default_value)
                    values.try_emplace(key, value);
        }
    }
    co_return settings;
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
    CLI_CO_TRY(settings, co_await fetch_ruled_settings(session, topics, parsed.setting_keys()));
    for (const auto& [name, topic] : topics) {
        metadata::TopicFacts facts{.name = name, .checks_name = true, .partitions = topic.partitions.size()};
        for (const auto& [index, partition] : topic.partitions) {
            const auto move = running.find({name, index});
            facts.replicas.insert(move == running.end() ? partition.replicas.size() : move->second.to.size());
        }
        facts.setting = [&values = settings[name]](std::string_view key) {
            const auto found = values.find(key);
            return found == values.end() ? std::nullopt : std::optional(found->second);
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
