#include "settings.h"

#include <algorithm>
#include <array>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include <moldau/base/result.h>
#include <moldau/base/text.h>

#include "contracts.h"
#include "subject.h"

namespace moldau::registry {
namespace {

using boost::json::kind;

constexpr std::array<Level, 7> levels = {{{"NONE", false, false, false},
                                          {"BACKWARD", true, false, false},
                                          {"BACKWARD_TRANSITIVE", true, false, true},
                                          {"FORWARD", false, true, false},
                                          {"FORWARD_TRANSITIVE", false, true, true},
                                          {"FULL", true, true, false},
                                          {"FULL_TRANSITIVE", true, true, true}}};

constexpr std::array<std::string_view, 4> modes = {"READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"};

/// The fields of a config besides its level.
constexpr std::pair<std::string_view, kind> config_fields[] = {{"alias", kind::string},
                                                               {"normalize", kind::bool_},
                                                               {"validateFields", kind::bool_},
                                                               {"validateNewSchemas", kind::bool_},
                                                               {"validateRules", kind::bool_},
                                                               {"ignoreUnsupported", kind::bool_},
                                                               {"compatibilityPolicy", kind::string},
                                                               {"compatibilityGroup", kind::string},
                                                               {"defaultMetadata", kind::object},
                                                               {"overrideMetadata", kind::object},
                                                               {"defaultRuleSet", kind::object},
                                                               {"overrideRuleSet", kind::object}};

/// Confluent's scope above all contexts.
constexpr const char* global_context = ":.__GLOBAL:";

/// Returns the values that apply to a scope, the most general one first.
std::vector<const boost::json::object*> inherited(const Store::Settings& settings, std::string_view scope) {
    std::vector<const boost::json::object*> values;
    for (const std::string& name : {std::string(global_context), std::string(),
                                    join_subject({split_subject(scope).context, ""}), std::string(scope)})
        if (const auto found = settings.find(name); found != settings.end()) values.push_back(&found->second);
    return values;
}

std::string describe_scope(std::string_view scope) {
    return scope.empty() ? "the registry" : fmt::format("'{}'", scope);
}

Record setting_record(KeyType type, const std::string& scope, boost::json::object value) {
    value["subject"] = scope.empty() ? boost::json::value() : boost::json::value(scope);
    return {Key{type, scope}.text(), boost::json::serialize(value)};
}

bool has_live_versions(const Store& store, std::string_view scope) {
    const auto has_live = [](const Versions& versions) {
        return std::ranges::any_of(versions, [](const auto& each) { return !each.second.is_deleted; });
    };
    if (!split_subject(scope).name.empty()) return has_live(store.versions(scope));
    return std::ranges::any_of(store.subjects(), [&](const auto& subject) {
        return has_subject_prefix(subject.first, scope) && has_live(subject.second);
    });
}

Outcome<Change> delete_setting(const Store& store, KeyType type, const std::string& scope, std::string response) {
    if (!store.settings(type).contains(scope)) {
        if (scope.empty()) return Change{std::move(response)};
        return problem(Code::no_such_subject, fmt::format("Subject '{}' not found.", scope));
    }
    Change change{
        .response = std::move(response),
        .summary = fmt::format("reset the {} of {}", type == KeyType::mode ? "mode" : "config", describe_scope(scope))};
    store.add_tombstones({type, scope}, change.records);
    return change;
}

}  // namespace

const Level* find_level(std::string_view name) {
    const auto* const found = std::ranges::find(levels, upper_case(name), &Level::name);
    return found == levels.end() ? nullptr : found;
}

boost::json::object config_in_force(const Store& store, std::string_view scope) {
    boost::json::object config;
    config["compatibilityLevel"] = "BACKWARD";
    for (const boost::json::object* values : inherited(store.settings(KeyType::config), scope))
        for (const auto& field : *values)
            if (!field.value().is_null()) config[field.key()] = field.value();
    return config;
}

bool is_enabled(const boost::json::object& config, std::string_view field, bool fallback) {
    const boost::json::value* value = member_of(config, field);
    return value != nullptr && value->is_bool() ? value->get_bool() : fallback;
}

schema::Policy policy_of(const boost::json::object& config) {
    const bool is_lenient = upper_case(string_of(config, "compatibilityPolicy").value_or("")) == "LENIENT";
    return is_lenient ? schema::Policy::lenient : schema::Policy::strict;
}

std::string mode_in_force(const Store& store, std::string_view scope) {
    std::string_view mode = "READWRITE";
    for (const boost::json::object* value : inherited(store.settings(KeyType::mode), scope))
        if (mode != "READONLY_OVERRIDE") mode = string_of(*value, "mode").value_or(mode);
    return std::string(mode);
}

Outcome<> check_writable(const Store& store, std::string_view scope) {
    if (!mode_in_force(store, scope).starts_with("READONLY")) return {};
    return problem(Code::not_permitted, scope.empty() ? "The registry is in read-only mode"
                                                      : fmt::format("Subject {} is in read-only mode", scope));
}

std::string resolve_alias(const Store& store, std::string subject) {
    const Store::Settings& configs = store.settings(KeyType::config);
    const auto own = configs.find(subject);
    const std::string_view alias = own == configs.end() ? "" : string_of(own->second, "alias").value_or("");
    return alias.empty() ? std::move(subject) : qualified_subject(alias, split_subject(subject).context);
}

std::unexpected<Problem> not_configured(KeyType type, std::string_view scope) {
    const bool is_mode = type == KeyType::mode;
    return problem(is_mode ? Code::no_subject_mode : Code::no_subject_config,
                   fmt::format("Subject '{}' does not have subject-level {} configured", scope,
                               is_mode ? "mode" : "compatibility"));
}

Outcome<Change> update_config(const Store& store, const std::string& scope, const boost::json::object& request) {
    MOLDAU_CHECK(check_subject(scope));
    const Store::Settings& configs = store.settings(KeyType::config);
    const auto own = configs.find(scope);
    boost::json::object config = own == configs.end() ? boost::json::object() : own->second;
    boost::json::object response;
    // Clients that read a config, change it and send it back use the second name.
    const char* level_field = member_of(request, "compatibility") != nullptr ? "compatibility" : "compatibilityLevel";
    if (member_of(request, level_field) != nullptr) {
        const Level* level = find_level(string_of(request, level_field).value_or(""));
        if (level == nullptr)
            return problem(Code::invalid_level,
                           "Invalid compatibility level. Valid values are none, backward, forward, full, "
                           "backward_transitive, forward_transitive, and full_transitive");
        response["compatibility"] = config["compatibilityLevel"] = level->name;
    } else if (request.contains("compatibility")) {
        config.erase("compatibilityLevel");
    }
    for (const auto& [name, type] : config_fields) {
        const boost::json::value* value = request.if_contains(name);
        if (value == nullptr) continue;
        config.erase(name);
        if (value->is_null()) continue;
        if (value->kind() != type)
            return problem(Code::unprocessable, fmt::format("'{}' must be of the type {}.", name,
                                                            std::string_view(boost::json::to_string(type))));
        if (name.ends_with("RuleSet")) MOLDAU_CHECK(check_rule_set(canonical_json(*value)));
        response[name] = config[name] = *value;
    }
    MOLDAU_CHECK(check_writable(store, scope));
    Change change{boost::json::serialize(response)};
    if (own == configs.end() ? config.empty() : own->second == config) return change;
    change.summary = fmt::format("set the config of {} to {:.300}", describe_scope(scope), change.response);
    change.records.push_back(setting_record(KeyType::config, scope, std::move(config)));
    return change;
}

Outcome<Change> delete_config(const Store& store, const std::string& scope) {
    MOLDAU_CHECK(check_writable(store, scope));
    return delete_setting(store, KeyType::config, scope, boost::json::serialize(config_in_force(store, scope)));
}

Outcome<Change> update_mode(const Store& store, const std::string& scope, std::string_view mode, bool force) {
    MOLDAU_CHECK(check_subject(scope));
    const std::string name = upper_case(mode);
    if (std::ranges::count(modes, name) == 0)
        return problem(Code::invalid_mode,
                       "Invalid mode. Valid values are READWRITE, READONLY, READONLY_OVERRIDE and IMPORT.");
    if (name == "IMPORT" && !force && mode_in_force(store, scope) != name && has_live_versions(store, scope))
        return problem(Code::not_permitted, "Cannot import since found existing subjects. Add force=true to import.");
    boost::json::object value;
    value["mode"] = name;
    return Change{.response = boost::json::serialize(value),
                  .records = {setting_record(KeyType::mode, scope, value)},
                  .summary = fmt::format("set the mode of {} to {}", describe_scope(scope), name)};
}

Outcome<Change> delete_mode(const Store& store, const std::string& scope, bool is_recursive) {
    std::string response = Json().begin_object().field("mode", mode_in_force(store, scope)).end_object().take();
    if (!is_recursive || !split_subject(scope).name.empty())
        return delete_setting(store, KeyType::mode, scope, std::move(response));
    Change change{.response = std::move(response),
                  .summary = fmt::format("reset the modes of {} and its subjects", describe_scope(scope))};
    for (const auto& [subject, mode] : store.settings(KeyType::mode))
        if (has_subject_prefix(subject, scope)) store.add_tombstones({KeyType::mode, subject}, change.records);
    return change;
}

bool is_import_mode(std::string_view mode) {
    return upper_case(mode) == "IMPORT";
}

}  // namespace moldau::registry
