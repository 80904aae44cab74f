#include <algorithm>

#include <moldau/client/admin/configs.h>
#include <moldau/config/config_def.h>

#include "../commands.h"
#include "kafka_tools/kafka_text.h"
#include "output/flat_list.h"

namespace moldau::cli {

CommandTask run_command(const Context& context, const ConfigDescribe& asked);

namespace {

/// DescribeConfigs says what Kafka says. That some of it can still not be altered is known here: by the rules for
/// security settings, and of a broker of Moldau, which tells settings of its own, by what it reads at its start.
void mark_read_only(std::vector<ConfigEntry>& configs) {
    const bool is_moldau = has_own_settings(configs);
    for (ConfigEntry& config : configs) {
        const metadata::ConfigDef* def = metadata::find_config(metadata::broker_configs(), config.name);
        if (def != nullptr && metadata::is_altered_per_listener(*def)) config.read_only = true;
        if (is_moldau && metadata::is_read_at_start(config.name)) config.read_only = true;
    }
}

CommandTask describe_all_entities(const Context& context, ConfigDescribe asked) {
    CLI_CO_CHECK(co_await context.session.refresh(std::nullopt));
    std::vector<std::string> names;
    if (asked.entity.kind == ConfigEntity::Kind::topic) {
        for (const auto& [name, topic] : context.session.cluster().topics) names.push_back(name);
    } else {
        for (const auto& [id, broker] : context.session.cluster().brokers) names.push_back(fmt::to_string(id));
        names.emplace_back();
    }
    asked.is_of_all_entities = false;
    ExitCode code = ExitCode::ok;
    for (const std::string& name : names) {
        asked.entity.name = name;
        const Outcome<ExitCode> described = co_await run_command(context, asked);
        code = first_failure(code, context.exit_code(described));
    }
    co_return code;
}

}  // namespace

CommandTask run_command(const Context& context, const ConfigDescribe& asked) {
    if (asked.is_of_all_entities) co_return co_await describe_all_entities(context, asked);
    const bool of_broker = asked.entity.kind == ConfigEntity::Kind::broker;
    // All of a broker's: they show whose it is.
    const auto keys = of_broker ? std::vector<std::string>() : asked.keys;
    CLI_CO_TRY(configs, co_await fetch_configs(context.session, asked.entity, keys));
    if (of_broker) mark_read_only(configs);
    for (const std::string& key : asked.keys) {
        if (std::ranges::find(configs, key, &ConfigEntry::name) != configs.end()) continue;
        const auto* def = metadata::find_config(static_cast<metadata::ResourceType>(asked.entity.kind), key);
        if (def != nullptr && !def->is_described_unset()) {
            configs.push_back(default_entry(*def));
            continue;
        }
        CLI_CO_TRY(unknown, co_await find_unknown_keys(context.session, asked.entity, {key}));
        // The defaults of all brokers have not every key that there is.
        const UnknownKey missing = unknown.empty() ? UnknownKey{key, std::nullopt} : unknown.front();
        co_return no_such_key(asked.entity, missing);
    }
    if (!asked.keys.empty())
        std::erase_if(configs,
                      [&](const ConfigEntry& config) { return std::ranges::count(asked.keys, config.name) == 0; });
    if (!asked.all && asked.keys.empty())
        std::erase_if(configs, [](const ConfigEntry& config) { return config.is_default; });

    if (context.is_kafka_tool()) {
        context.print(kafka_configs_text(asked, configs));
        co_return ExitCode::ok;
    }
    FlatList list({{"KEY", "key"}, {"VALUE", "value"}, {"FROM", "source"}, {"READ ONLY", "read_only"}});
    for (const ConfigEntry& config : configs)
        list.add({config.name, {config.value, shown(config)}, config.source, config.read_only});
    context.print(list.text(context.json()));
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
