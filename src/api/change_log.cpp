#include "change_log.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include <fmt/ranges.h>

#include <moldau/api/security.h>
#include <moldau/base/log.h>
#include <moldau/base/plural.h>
#include <moldau/base/redaction.h>
#include <moldau/config/config_def.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/protocol/api_table.h>

#include "audited_changes.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;

constexpr std::size_t max_listed = 10;

/// "a, b, c and 997 more"
std::string listed(const std::vector<std::string>& items) {
    const std::size_t shown = std::min(items.size(), max_listed);
    std::string text =
        fmt::format("{}", fmt::join(items.begin(), items.begin() + static_cast<std::ptrdiff_t>(shown), ", "));
    if (shown < items.size()) text += fmt::format(" and {} more", items.size() - shown);
    return text;
}

/// "topic a", or "3 topics (a, b, c)"
std::string topics(const std::vector<std::string>& names) {
    if (names.size() == 1) return "topic " + names.front();
    return fmt::format("{} topics ({})", names.size(), listed(names));
}

/// Writes to the node's log only.
void write(const Call& call, std::string_view change, std::string_view cause = "asked for it") {
    const runtime::Endpoint& client = call.peer().address;
    const std::string port = call.peer().is_forwarded ? "" : fmt::format(":{}", client.port);
    const std::string user =
        call.peer().principal == metadata::anonymous_principal ? "" : " as " + call.peer().principal;
    log::info("{}: client '{}' at {}{}{} {}", change, call.request.client_id, client.host, port, user, cause);
}

/// Records an event for each setting, because an event with all of them could be too long.
template <class Resource>
void audit_settings(const Call& call, std::string_view type, const Resource& name, std::string_view change,
                    const std::vector<std::string>& settings) {
    if (settings.empty()) audit_change(call, type, name, change);
    for (const std::string& setting : settings) audit_change(call, type, name, fmt::format("{}: {}", change, setting));
}

/// Returns whether there is an answer. If not, the change may come into force after the client has been refused.
template <class Response, class Elements, class NameOf>
bool is_answered(const Call& call, const Result<Response>& answer, const Elements& asked, NameOf name_of) {
    if (answer) return true;
    if (answer.error().code != Errc::timed_out) return false;
    std::vector<std::string> names;
    for (const auto& each : asked) names.push_back(name_of(each));
    const auto doubt = [&call](std::string_view subject) {
        return fmt::format("{} of {} may have been written, but did not take effect within the timeout",
                           protocol::find_api(call.request.api_key)->name, subject);
    };
    write(call, doubt(listed(names)));
    for (const std::string& name : names) audit_change(call, "", name, doubt(name));
    return false;
}

std::string value_of(std::int8_t resource_type, const protocol::Text& key, const std::optional<protocol::Text>& value) {
    if (!value) return fmt::format("{} unset", key);
    const auto type = static_cast<metadata::ResourceType>(resource_type);
    const metadata::ConfigDef* def = metadata::find_config(type, key);
    // A plugin's setting may be a secret.
    return fmt::format("{}={}{}", key, def == nullptr || def->sensitive() ? "(hidden)" : redacted(value->view()),
                       metadata::has_no_dynamic_effect(type, key) ? " (no effect)" : "");
}

std::string resource_name(std::int8_t resource_type, const protocol::Text& name) {
    switch (static_cast<metadata::ResourceType>(resource_type)) {
        case metadata::ResourceType::topic:
            return fmt::format("topic {}", name);
        case metadata::ResourceType::broker:
            return name.empty() ? "all brokers" : fmt::format("broker {}", name);
        case metadata::ResourceType::group:
            return fmt::format("group {}", name);
        default:
            return fmt::format("client metrics subscription {}", name);
    }
}

std::string_view audited_type(std::int8_t resource_type) {
    const auto type = static_cast<metadata::ResourceType>(resource_type);
    if (type == metadata::ResourceType::topic) return "Topic";
    if (type == metadata::ResourceType::group) return "Group";
    return type == metadata::ResourceType::broker ? "Broker" : "ClientMetrics";
}

template <class Request>
void log_altered(const Call& call, const Request& request, const Result<typename Request::Response>& answer,
                 std::string_view verb) {
    if (request.validate_only) return;
    const auto name_of = [](const auto& resource) {
        return resource_name(resource.resource_type, resource.resource_name);
    };
    if (!is_answered(call, answer, request.resources, name_of)) return;
    for (const auto& resource : request.resources) {
        const auto is_result = [&resource](const auto& result) {
            return result.resource_type == resource.resource_type && result.resource_name == resource.resource_name;
        };
        const auto result = std::ranges::find_if(answer->responses, is_result);
        if (result == answer->responses.end() || result->error_code != ErrorCode::none) continue;
        // A broker sets it for nearly every backup.
        if (call.request.client_id == metadata::backup_client_id && resource.configs.size() == 1 &&
            resource.resource_name.view() == metadata::remote_metadata_topic &&
            resource.configs.front().name.view() == metadata::backup_sequence_key)
            continue;
        std::vector<std::string> values;
        for (const auto& config : resource.configs)
            values.push_back(value_of(resource.resource_type, config.name, config.value));
        const std::string change = fmt::format("settings of {} {}", name_of(resource), verb);
        write(call, fmt::format("{}: {}", change, listed(values)));
        audit_settings(call, audited_type(resource.resource_type), resource.resource_name, change, values);
    }
}

}  // namespace

void log_creation(const Call& call, const protocol::CreateTopicsRequest& request,
                  const Result<protocol::CreateTopicsResponse>& answer, std::string_view cause) {
    if (request.validate_only ||
        !is_answered(call, answer, request.topics, [](const auto& topic) { return topic.name.str(); }))
        return;
    std::map<std::string_view, std::vector<std::string>> settings;
    for (const auto& topic : request.topics)
        for (const auto& config : topic.configs)
            settings[topic.name].push_back(
                value_of(static_cast<std::int8_t>(metadata::ResourceType::topic), config.name, config.value));
    // The controller withholds the numbers from a client that may not describe the topic's settings.
    const auto creation = [](const std::vector<std::string>& names, std::int64_t partitions, std::int16_t replicas) {
        if (partitions <= 0) return topics(names) + " created";
        return fmt::format("{} created with {}, {}", topics(names), counted(partitions, "partition"),
                           counted(replicas, "replica"));
    };
    std::vector<std::string> names;
    std::int64_t partitions = 0;
    std::int16_t replicas = 0;
    for (const auto& result : answer->topics) {
        if (result.error_code != ErrorCode::none) continue;
        names.push_back(result.name.str());
        partitions += result.num_partitions;
        replicas = std::max(replicas, result.replication_factor);
        audit_settings(call, "Topic", result.name,
                       creation({names.back()}, result.num_partitions, result.replication_factor),
                       settings[result.name]);
    }
    if (names.empty()) return;
    const bool lists_settings = names.size() == 1 && !settings[names.front()].empty();
    write(call, creation(names, partitions, replicas) + (lists_settings ? ", " + listed(settings[names.front()]) : ""),
          cause.empty() ? "asked for it" : cause);
}

void log_deletion(const Call& call, const protocol::DeleteTopicsRequest& request,
                  const Result<protocol::DeleteTopicsResponse>& answer) {
    const auto name_of = [](const auto& topic) { return topic.name ? topic.name->str() : topic.topic_id.to_string(); };
    if (!is_answered(call, answer, request.topics, name_of)) return;
    std::vector<std::string> names;
    for (const auto& result : answer->responses)
        if (result.error_code == ErrorCode::none) names.push_back(name_of(result));
    if (!names.empty()) write(call, fmt::format("{} deleted", topics(names)));
    for (const std::string& name : names) audit_change(call, "Topic", name, fmt::format("topic {} deleted", name));
}

void log_changes(const Call& call, std::string_view subject, const std::vector<std::string>& changes) {
    for (std::size_t i = 0; i < changes.size(); i += max_listed) {
        const auto part = std::span(changes).subspan(i, std::min(max_listed, changes.size() - i));
        write(call, fmt::format("{}: {}", subject, fmt::join(part, "; ")));
    }
    for (const std::string& change : changes) audit_change(call, "", "", fmt::format("{}: {}", subject, change));
}

void log_trimming(const Call& call, const std::vector<std::string>& names) {
    if (!names.empty()) write(call, fmt::format("records of {} deleted", topics(names)));
    for (const std::string& name : names)
        audit_change(call, "Topic", name, fmt::format("records of topic {} deleted", name));
}

void log_growth(const Call& call, const protocol::CreatePartitionsRequest& request,
                const Result<protocol::CreatePartitionsResponse>& answer) {
    if (request.validate_only ||
        !is_answered(call, answer, request.topics, [](const auto& topic) { return topic.name.str(); }))
        return;
    std::vector<std::string> grown;
    for (const auto& result : answer->results) {
        const auto topic =
            std::ranges::find(request.topics, result.name.view(), [](const auto& each) { return each.name.view(); });
        if (result.error_code != ErrorCode::none || topic == request.topics.end()) continue;
        grown.push_back(fmt::format("{} to {}", result.name, topic->count));
        audit_change(call, "Topic", result.name, "partitions added to topics: " + grown.back());
    }
    if (!grown.empty()) write(call, fmt::format("partitions added to topics: {}", listed(grown)));
}

void log_alteration(const Call& call, const protocol::AlterConfigsRequest& request,
                    const Result<protocol::AlterConfigsResponse>& answer) {
    log_altered(call, request, answer, "replaced");
}

void log_alteration(const Call& call, const protocol::IncrementalAlterConfigsRequest& request,
                    const Result<protocol::IncrementalAlterConfigsResponse>& answer) {
    log_altered(call, request, answer, "changed");
}

}  // namespace moldau::api
