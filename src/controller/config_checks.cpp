// Which settings a resource may have, with Kafka's codes and messages.
#include <algorithm>

#include <fmt/ranges.h>

#include <moldau/base/number.h>
#include <moldau/config/hints.h>
#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/metadata/record_checks.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/metadata/topic_rules.h>
#include <moldau/telemetry/subscriptions.h>

#include "config_control.h"

namespace moldau::controller {

using metadata::ConfigDef;
using metadata::Dynamic;
using metadata::ResourceType;
using protocol::ErrorCode;

namespace {

using Settings = std::map<std::string, std::string>;

/// With the key that may have been meant.
std::string unknown_key(std::string_view what, std::span<const ConfigDef> table, std::string_view key) {
    return fmt::format("Unknown {}: {}{}", what, key, metadata::unknown_config_hint(table, key));
}

ApiError check_record_checks(const std::string& topic, const Settings& settings) {
    metadata::ConfigMap own;
    for (const auto& [key, value] : settings) own.set(key, value);
    const metadata::RecordChecks checks = metadata::record_checks_of(own);
    if (checks.is_on() && (metadata::is_broker_state(topic) || topic == metadata::registry_topic))
        return {ErrorCode::invalid_config, fmt::format("The records of the internal topic {} have no schemas.", topic)};
    if (const std::string* takes_letters = own.find("errors.deadletterqueue.group.enable");
        checks.is_on() && takes_letters != nullptr && metadata::parse_boolean(*takes_letters))
        return {ErrorCode::invalid_config,
                "A dead-letter topic cannot check schemas, because it would reject dead letters."};
    if (checks.context.find_first_of(": ") != std::string::npos)
        return {ErrorCode::invalid_config,
                "confluent.schema.validation.context.name must not contain colons or spaces; write for example .shop"};
    if (checks.checks_contents && !checks.is_on())
        return {ErrorCode::invalid_config,
                "moldau.schema.content.validation=true needs confluent.key.schema.validation=true or "
                "confluent.value.schema.validation=true"};
    return {};
}

ApiError check_topic(const std::string& name, const Settings& settings) {
    if (const auto valid = metadata::check_topic_name(name); !valid) {
        return {ErrorCode::invalid_topic_exception, valid.error().message};
    }
    for (const auto& [key, value] : settings) {
        const ConfigDef* def = metadata::find_config(metadata::topic_configs(), key);
        if (def == nullptr)
            return {ErrorCode::invalid_config, unknown_key("topic config name", metadata::topic_configs(), key)};
        if (const auto valid = metadata::check_value(*def, value); !valid) {
            return {ErrorCode::invalid_config, valid.error().message};
        }
    }
    return check_record_checks(name, settings);
}

ApiError refused_keys(std::string_view why, const std::vector<std::string>& keys) {
    if (keys.empty()) return {};
    return {ErrorCode::invalid_request, fmt::format("{}: [{}]", why, fmt::join(keys, ", "))};
}

ApiError check_broker(const std::string& name, const Settings& settings) {
    const bool all_brokers = name.empty();
    if (!all_brokers && !std::ranges::all_of(name, [](char c) { return c >= '0' && c <= '9'; })) {
        return {ErrorCode::invalid_request, fmt::format("Node id must be an integer, but it is: {}", name)};
    }
    std::vector<std::string> read_only;
    std::vector<std::string> without_listener;
    std::vector<std::string> per_broker;
    for (const auto& [key, value] : settings) {
        const ConfigDef* def = metadata::find_broker_config(key);
        if (def == nullptr && key.starts_with("moldau.") && !metadata::is_mirror_key(key))
            return {ErrorCode::invalid_config, unknown_key("broker config name", metadata::broker_configs(), key)};
        if (def == nullptr) continue;  // other nodes may know it
        if ((metadata::is_cluster_state(key) || key.starts_with("moldau.balance.")) && !all_brokers)
            return {ErrorCode::invalid_config, fmt::format("{} can only be set for all brokers", key)};
        if (key == metadata::drained_brokers_key)
            for (const std::string& id : metadata::parse_list(value))
                if (!parse_number<std::int32_t>(id))
                    return {ErrorCode::invalid_config, fmt::format("{}: '{}' is not a broker id", key, id)};
        if (metadata::is_rule_key(key))
            if (const Result<> valid = metadata::check_rule_setting(key, value); !valid)
                return {ErrorCode::invalid_config, valid.error().message};
        const bool of_listener = key.starts_with("listener.name.");
        if (def->dynamic == Dynamic::read_only) read_only.push_back(key);
        if (def->dynamic != Dynamic::per_broker) continue;
        per_broker.push_back(key);
        if (!of_listener && metadata::is_altered_per_listener(*def)) without_listener.push_back(key);
    }
    if (auto error = refused_keys("Cannot update these configs dynamically", read_only); error.is_error()) return error;
    if (auto error = refused_keys("These security configs can be dynamically updated only per-listener using the "
                                  "listener prefix",
                                  without_listener);
        error.is_error()) {
        return error;
    }
    for (const auto& [key, value] : settings) {
        const ConfigDef* def = metadata::find_broker_config(key);
        if (def == nullptr) continue;
        // Kafka removes duplicates from the lists of topics and of server.properties, but refuses them here.
        if (def->type == metadata::ConfigType::list && metadata::has_duplicates(value)) {
            return {ErrorCode::invalid_request,
                    fmt::format("Configuration '{}' values must not be duplicated: {}", key, value)};
        }
        if (const auto valid = metadata::check_value(*def, value); !valid) {
            return {ErrorCode::invalid_request, valid.error().message};
        }
    }
    if (!all_brokers) return {};
    return refused_keys("Cannot update these configs at default cluster level, broker id must be specified",
                        per_broker);
}

ApiError check_client_metrics(const std::string& name, const Settings& settings) {
    if (name.empty()) return {ErrorCode::invalid_request, "Subscription name can't be empty"};
    for (const auto& [key, value] : settings) {
        const ConfigDef* def = metadata::find_config(metadata::client_metrics_configs(), key);
        if (def == nullptr) {
            return {ErrorCode::invalid_request,
                    unknown_key("client metrics configuration", metadata::client_metrics_configs(), key)};
        }
        if (const auto valid = metadata::check_value(*def, value); !valid) {
            return {ErrorCode::invalid_request, valid.error().message};
        }
        if (key == "match")
            if (const auto valid = telemetry::check_match(value); !valid)
                return {ErrorCode::invalid_config, valid.error().message};
        constexpr std::int64_t min_ms = 100;
        constexpr std::int64_t max_ms = 3'600'000;
        if (key != "interval.ms") continue;
        if (const std::int64_t interval = metadata::parse_integer(value); interval < min_ms || interval > max_ms) {
            return {ErrorCode::invalid_request,
                    fmt::format("Invalid value {} for interval.ms, interval must be between {} and {} (1 hour)", value,
                                min_ms, max_ms)};
        }
    }
    return {};
}

/// "group.consumer.session.timeout.ms" → "group.consumer.min.session.timeout.ms".
std::string bound_key(std::string_view broker_key, std::string_view bound) {
    const std::size_t kind_end = broker_key.find('.', std::string_view("group.").size());
    std::string_view rest = broker_key.substr(kind_end + 1);
    if (rest.starts_with("num.")) rest.remove_prefix(std::string_view("num.").size());
    return fmt::format("{}.{}.{}", broker_key.substr(0, kind_end), bound, rest);
}

/// A member would lose its session between two heartbeats. `kind` is consumer, share or streams.
ApiError check_session_timeout(const metadata::ConfigView& config, const Settings& settings, std::string_view kind) {
    const std::string session_key = fmt::format("{}.session.timeout.ms", kind);
    const std::string heartbeat_key = fmt::format("{}.heartbeat.interval.ms", kind);
    if (!settings.contains(session_key) && !settings.contains(heartbeat_key)) return {};
    const auto value = [&](const std::string& key) {
        const auto own = settings.find(key);
        return metadata::parse_integer(own != settings.end() ? own->second : *config.broker_value("group." + key));
    };
    if (value(session_key) > value(heartbeat_key)) return {};
    return {ErrorCode::invalid_config, fmt::format("{} must be greater than {}", session_key, heartbeat_key)};
}

/// The rules of group settings that their table cannot express.
ApiError check_group_text(const std::string& key, const std::string& value) {
    if (key == "streams.assignor.name" && trimmed(value) != "sticky") {
        return {
            ErrorCode::invalid_config,
            fmt::format("{} '{}' is not a registered task assignor. Registered assignors are: [sticky].", key, value)};
    }
    if (key == "streams.rack.aware.assignment.tags" && metadata::has_duplicates(value))
        return {ErrorCode::invalid_config, fmt::format("{} must not contain duplicate tag keys.", key)};
    if (key == "errors.deadletterqueue.topic.name" && trimmed(value).starts_with("__"))
        return {ErrorCode::invalid_config, fmt::format("{}: DLQ topic name must not start with '__'", key)};
    return {};
}

ApiError check_group(const metadata::ConfigView& config, const std::string& name, const Settings& settings) {
    if (name.empty()) return {ErrorCode::invalid_request, "Group name must not be empty"};
    for (const auto& [key, value] : settings) {
        const ConfigDef* def = metadata::find_config(metadata::group_configs(), key);
        if (def == nullptr)
            return {ErrorCode::invalid_config, unknown_key("group config name", metadata::group_configs(), key)};
        if (const auto valid = metadata::check_value(*def, value); !valid) {
            return {ErrorCode::invalid_config, valid.error().message};
        }
        if (auto error = check_group_text(key, value); error.is_error()) return error;
        const std::string_view broker_key = metadata::broker_key_of_group_key(key);
        const bool is_number =
            def->type == metadata::ConfigType::integer || def->type == metadata::ConfigType::long_integer;
        if (broker_key.empty() || !is_number) continue;
        const std::int64_t number = metadata::parse_integer(value);
        const std::string min_key = bound_key(broker_key, "min");
        const std::string max_key = bound_key(broker_key, "max");
        if (metadata::find_broker_config(min_key) != nullptr &&
            number < metadata::parse_integer(*config.broker_value(min_key))) {
            return {ErrorCode::invalid_config, fmt::format("{} must be greater than or equal to {}", key, min_key)};
        }
        if (metadata::find_broker_config(max_key) != nullptr &&
            number > metadata::parse_integer(*config.broker_value(max_key))) {
            return {ErrorCode::invalid_config, fmt::format("{} must be less than or equal to {}", key, max_key)};
        }
    }
    for (const std::string_view kind : {"consumer", "share", "streams"})
        if (auto error = check_session_timeout(config, settings, kind); error.is_error()) return error;
    return {};
}

}  // namespace

ApiError check_settings(const metadata::ConfigView& config, const metadata::ConfigResource& resource,
                        const Settings& settings) {
    switch (resource.type) {
        case ResourceType::topic:
            return check_topic(resource.name, settings);
        case ResourceType::broker:
            return check_broker(resource.name, settings);
        case ResourceType::client_metrics:
            return check_client_metrics(resource.name, settings);
        case ResourceType::group:
            return check_group(config, resource.name, settings);
        case ResourceType::broker_logger:
        case ResourceType::unknown:
            break;
    }
    return {ErrorCode::invalid_request, fmt::format("Unknown resource type {}", static_cast<int>(resource.type))};
}

}  // namespace moldau::controller
