#include <algorithm>
#include <array>
#include <ranges>

#include <moldau/base/nearest.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/quorum.h>
#include <moldau/config/config_def.h>
#include <moldau/config/rule_keys.h>
#include <moldau/metadata/configs.h>

namespace moldau::cli {

using protocol::ErrorCode;
using protocol::Text;
using runtime::Task;

namespace {

/// Names the values of metadata::ConfigSource, which begin at 1.
std::string source_name(std::int8_t source) {
    constexpr std::array names{"topic", "broker", "brokers", "startup", "default", "logger", "subscription", "group"};
    return source >= 1 && source <= std::ssize(names) ? names.at(source - 1) : fmt::format("source {}", source);
}

/// A single broker answers for itself alone; all others are answered by any.
CallOptions route(const ConfigEntity& entity) {
    CallOptions options;
    if (entity.kind == ConfigEntity::Kind::broker && !entity.name.empty())
        options.node = NodeId(std::stoi(entity.name));
    return options;
}

/// Moves the bootstrap connection to a broker or controller.
Task<Outcome<>> connect_to_node(Session& session, NodeId node) {
    CLI_CO_TRY(brokers, co_await fetch_brokers(session));
    std::vector<runtime::Endpoint> endpoints;
    if (session.is_at_controller()) {
        CLI_CO_TRY(controllers, co_await fetch_controllers(session));
        if (controllers.by_id.contains(node)) endpoints.push_back(controllers.by_id.at(node));
    } else if (!brokers.by_id.contains(node)) {
        CLI_CO_TRY(quorum, co_await fetch_quorum(session));
        const QuorumReplica* replica = quorum.find(node);
        if (replica == nullptr)
            co_return failed(FailureKind::not_found,
                             fmt::format("there is no node {}; 'moldau cluster describe' shows the nodes", node));
        for (const raft::Endpoint& listener : replica->listeners) endpoints.push_back({listener.host, listener.port});
    }
    if (brokers.by_id.contains(node)) endpoints.push_back(brokers.by_id.at(node).endpoint);
    co_return co_await session.prefer(std::move(endpoints));
}

Task<Outcome<>> find_broker(Session& session, const ConfigEntity& entity) {
    if (entity.kind == ConfigEntity::Kind::logger)
        co_return co_await connect_to_node(session, NodeId(std::stoi(entity.name)));
    const CallOptions options = route(entity);
    if (!options.node) co_return Outcome<>();
    CLI_CO_CHECK(co_await session.refresh(std::vector<std::string>()));
    if (session.cluster().brokers.contains(*options.node)) co_return Outcome<>();
    const auto registered = co_await fetch_brokers(session);
    const bool has_stopped = registered && registered->by_id.contains(*options.node);
    co_return failed(FailureKind::not_found,
                     name_of(entity) + (has_stopped ? " does not run; start it to show or change its configuration"
                                                    : " is not among the cluster's brokers; 'moldau cluster describe' "
                                                      "shows them"));
}

}  // namespace

std::string name_of(const ConfigEntity& entity) {
    if (entity.kind == ConfigEntity::Kind::topic) return fmt::format("topic '{}'", entity.name);
    if (entity.kind == ConfigEntity::Kind::group) return fmt::format("group '{}'", entity.name);
    if (entity.kind == ConfigEntity::Kind::client_metrics) return fmt::format("subscription '{}'", entity.name);
    if (entity.kind == ConfigEntity::Kind::logger) return "the log of node " + entity.name;
    return entity.name.empty() ? "the defaults of all brokers" : "broker " + entity.name;
}

std::string suggested(const UnknownKey& key) {
    return key.suggestion ? fmt::format("; did you mean {}?", *key.suggestion) : "";
}

std::unexpected<Failure> no_such_key(const ConfigEntity& entity, const UnknownKey& key) {
    const std::string flags = entity.kind == ConfigEntity::Kind::topic    ? "--topic " + entity.name
                              : entity.kind == ConfigEntity::Kind::group  ? "--group " + entity.name
                              : entity.kind == ConfigEntity::Kind::logger ? "--broker-logger " + entity.name
                              : entity.kind == ConfigEntity::Kind::client_metrics ? "--client-metrics " + entity.name
                              : entity.name.empty()                       ? "--brokers"
                                                                          : "--broker " + entity.name;
    const std::string suggestion = suggested(key);
    return failed(FailureKind::not_found,
                  fmt::format("{} has no configuration '{}'{} 'moldau config describe {} --all' shows all",
                              name_of(entity), key.name, suggestion.empty() ? ";" : suggestion, flags));
}

protocol::DescribeConfigsRequest configs_request(ConfigEntity::Kind kind, const std::vector<std::string>& names,
                                                 const std::vector<std::string_view>& keys) {
    protocol::DescribeConfigsRequest request;
    for (const std::string& name : names) {
        auto& resource = request.resources.emplace_back();
        resource.resource_type = static_cast<std::int8_t>(kind);
        resource.resource_name = Text(name);
        for (const std::string_view key : keys) resource.configuration_keys->emplace_back(std::string(key));
        if (keys.empty()) resource.configuration_keys.reset();
    }
    return request;
}

ConfigEntry default_entry(const metadata::ConfigDef& def) {
    return {.name = std::string(def.name),
            .value = def.default_value == nullptr ? std::nullopt : std::optional<std::string>(def.default_value),
            .source = "default",
            .read_only = def.dynamic == metadata::Dynamic::read_only,
            .is_default = true,
            .is_sensitive = def.sensitive()};
}

bool has_own_settings(const std::vector<ConfigEntry>& entries) {
    return std::ranges::any_of(entries, [](const ConfigEntry& entry) { return entry.name.starts_with("moldau."); });
}

Task<Outcome<std::map<std::string, metadata::ConfigMap>>> fetch_topic_settings(Session& session,
                                                                               std::vector<std::string> topics,
                                                                               std::vector<std::string_view> keys) {
    // The limit of a response's size would cut off the rest.
    constexpr std::size_t topics_per_request = 1000;
    std::map<std::string, metadata::ConfigMap> settings;
    for (const auto batch : std::views::chunk(topics, topics_per_request)) {
        const auto request = configs_request(ConfigEntity::Kind::topic, {batch.begin(), batch.end()}, keys);
        CLI_CO_TRY(answer, co_await session.call(request));
        for (const auto& result : answer->results) {
            if (result.error_code != protocol::ErrorCode::none) continue;
            metadata::ConfigMap& values = settings[result.resource_name.str()];
            for (const auto& config : result.configs)
                if (config.value) values.set(config.name.str(), config.value->str());
        }
    }
    co_return settings;
}

Task<Outcome<std::vector<ConfigEntry>>> fetch_configs(Session& session, ConfigEntity entity,
                                                      std::vector<std::string> keys) {
    CLI_CO_CHECK(co_await find_broker(session, entity));
    const auto request = configs_request(entity.kind, {entity.name}, {keys.begin(), keys.end()});
    CLI_CO_TRY(answer, co_await session.call(request, route(entity)));

    std::vector<ConfigEntry> entries;
    for (const auto& result : answer->results) {
        CLI_CO_CHECK(check_error(result.error_code, name_of(entity), result.error_message));
        for (const auto& config : result.configs) {
            ConfigEntry entry{config.name.str(),
                              std::nullopt,
                              source_name(config.config_source),
                              config.read_only,
                              config.config_source == std::to_underlying(metadata::ConfigSource::default_value),
                              config.is_sensitive};
            if (config.value) entry.value = config.value->str();
            entries.push_back(std::move(entry));
        }
    }
    // People should see all settings that they can set.
    if (keys.empty() && !entity.name.empty() && has_own_settings(entries))
        for (const metadata::ConfigDef& def : metadata::config_table(static_cast<metadata::ResourceType>(entity.kind)))
            if (!def.is_internal && !def.is_described_unset() &&
                std::ranges::count(entries, def.name, &ConfigEntry::name) == 0)
                entries.push_back(default_entry(def));
    std::ranges::sort(entries, {}, &ConfigEntry::name);
    co_return entries;
}

std::string shown(const ConfigEntry& config) {
    return config.value.value_or(config.is_sensitive ? "(hidden)" : "(not set)");
}

Task<Outcome<std::vector<UnknownKey>>> find_unknown_keys(Session& session, ConfigEntity entity,
                                                         std::vector<std::string> keys) {
    std::vector<UnknownKey> unknown;
    if (entity.kind == ConfigEntity::Kind::broker && entity.name.empty()) {  // of these only what is set is told
        CLI_CO_CHECK(co_await session.refresh(std::vector<std::string>()));
        if (session.cluster().brokers.empty()) co_return unknown;
        entity.name = std::to_string(session.cluster().brokers.begin()->first.value());
    }
    CLI_CO_TRY(entries, co_await fetch_configs(session, entity, {}));
    std::vector<std::string_view> names;
    for (const ConfigEntry& entry : entries) names.push_back(entry.name);
    for (const metadata::ConfigDef& def : metadata::config_table(static_cast<metadata::ResourceType>(entity.kind)))
        if (def.is_internal) names.push_back(def.name);
    for (const std::string& key : keys) {
        if (std::ranges::find(names, key) != names.end()) continue;
        if (entity.kind == ConfigEntity::Kind::broker && metadata::is_rule_key(key)) continue;
        const auto nearest = nearest_name(names, key);
        unknown.push_back({key, nearest ? std::optional(std::string(*nearest)) : std::nullopt});
    }
    co_return unknown;
}

void add_changes(protocol::IncrementalAlterConfigsRequest& request, const ConfigEntity& entity,
                 const ConfigChanges& changes) {
    enum Operation : std::int8_t { set = 0, erase = 1 };
    auto& resource = request.resources.emplace_back(static_cast<std::int8_t>(entity.kind), entity.name);
    for (const auto& [key, value] : changes) resource.configs.push_back({key, value ? set : erase, value});
}

Task<Outcome<>> change_configs(Session& session, ConfigEntity entity, KeyValues add, std::vector<std::string> remove,
                               bool dry_run) {
    CLI_CO_CHECK(co_await find_broker(session, entity));
    if (!remove.empty()) {
        CLI_CO_TRY(unknown, co_await find_unknown_keys(session, entity, remove));
        if (!unknown.empty()) co_return no_such_key(entity, unknown.front());
    }
    protocol::IncrementalAlterConfigsRequest request;
    request.validate_only = dry_run;
    ConfigChanges changes(add.begin(), add.end());
    for (const std::string& key : remove) changes.emplace_back(key, std::nullopt);
    add_changes(request, entity, changes);
    CLI_CO_TRY(answer, co_await session.call(request, route(entity)));
    co_return check_results(answer->responses, name_of(entity));
}

}  // namespace moldau::cli
