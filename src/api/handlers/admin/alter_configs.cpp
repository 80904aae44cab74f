// AlterConfigs (the whole set of a resource) and IncrementalAlterConfigs (single keys): decided by the controller.

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <type_traits>

#include <moldau/config/config_def.h>
#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/image.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/protocol/messages/alter_configs.h>
#include <moldau/protocol/messages/incremental_alter_configs.h>

#include "change_log.h"
#include "handlers.h"
#include "handlers/controller_call.h"
#include "handlers/refusals.h"
#include "loggers.h"
#include "mirror_rules.h"
#include "table_guard.h"
#include "table_rights.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;

bool may_alter(const Call& call, std::int8_t resource_type, std::string_view name) {
    if (static_cast<metadata::ResourceType>(resource_type) == metadata::ResourceType::topic)
        return call.allows(Operation::alter_configs, ResourceType::topic, name);
    if (static_cast<metadata::ResourceType>(resource_type) == metadata::ResourceType::group)
        return call.allows(Operation::alter_configs, ResourceType::group, name);
    const bool is_controller_logger =
        static_cast<metadata::ResourceType>(resource_type) == metadata::ResourceType::broker_logger &&
        call.shell.node.is_controller_listener(call.peer().listener);
    return call.allows(is_controller_logger ? Operation::cluster_action : Operation::alter_configs,
                       ResourceType::cluster, cluster_resource);
}

/// Returns the dead-letter topic that the request gives a group, if its user may not write there. The broker would
/// otherwise write for that user.
std::optional<std::string> forbidden_dead_letter_topic(const Call& call, const auto& resource) {
    constexpr std::string_view key = "errors.deadletterqueue.topic.name";
    if (static_cast<metadata::ResourceType>(resource.resource_type) != metadata::ResourceType::group)
        return std::nullopt;
    const std::string* present =
        call.image().find_config({metadata::ResourceType::group, resource.resource_name.str()}, key);
    for (const auto& config : resource.configs) {
        if (config.name.view() != key || !config.value || (present != nullptr && *present == config.value->view()))
            continue;
        const std::string_view topic = trimmed(config.value->view());
        if (!topic.empty() && !call.allows(Operation::write, ResourceType::topic, topic)) return std::string(topic);
    }
    return std::nullopt;
}

ErrorCode refusal_of(metadata::ResourceType type) {
    if (type == metadata::ResourceType::topic) return ErrorCode::topic_authorization_failed;
    if (type == metadata::ResourceType::group) return ErrorCode::group_authorization_failed;
    return ErrorCode::cluster_authorization_failed;
}

/// A broker's own settings are altered there: it alone knows its server.properties. Nothing: it may be altered here.
std::optional<std::string> wrong_broker(const Call& call, std::int8_t resource_type, std::string_view name) {
    if (static_cast<metadata::ResourceType>(resource_type) != metadata::ResourceType::broker || name.empty() ||
        call.shell.node.is_controller_listener(call.peer().listener))
        return std::nullopt;
    const NodeId self = call.shell.node.options().id;
    if (name == fmt::to_string(self.value())) return std::nullopt;
    return fmt::format("Unexpected broker id, expected {}, but received {}", self, name);
}

/// Nothing: all that is set takes effect, as what is read at a start does not. Other brokers' settings are not ours to
/// judge; those of all brokers are, where they may be set for all.
template <class Resource>
std::optional<std::string> without_effect(const Call& call, const Resource& resource) {
    const std::string_view name = resource.resource_name;
    if (static_cast<metadata::ResourceType>(resource.resource_type) != metadata::ResourceType::broker ||
        (!name.empty() && name != fmt::to_string(call.shell.node.options().id.value())))
        return std::nullopt;
    for (const auto& config : resource.configs) {
        // Apache Kafka's controller would accept the key.
        const std::string_view value = config.value ? config.value->view() : "";
        if (const Result<> enforced = metadata::check_all_nodes_enforce(call.image(), config.name, value); !enforced)
            if (!value.empty()) return enforced.error().message;
        if (!config.value || !metadata::is_read_at_start(config.name)) continue;  // without a value it is brought back
        const metadata::ConfigDef* def = metadata::find_broker_config(config.name);
        if (def == nullptr || (name.empty() && def->dynamic == metadata::Dynamic::per_broker)) continue;
        return fmt::format(
            "{} is read when the broker starts and cannot be changed in a running one yet: set it in server.properties "
            "and start the broker again",
            config.name);
    }
    return std::nullopt;
}

/// Returns the settings that a topic would have, as far as they decide which records it keeps.
metadata::ConfigMap settings_after(const Call& call,
                                   const protocol::IncrementalAlterConfigsRequest::AlterConfigsResource& resource) {
    enum Kind : std::int8_t { set, remove, append };
    metadata::ConfigMap after = call.image().configs_of({metadata::ResourceType::topic, resource.resource_name.str()});
    for (const auto& config : resource.configs) {
        const std::string key = config.name.str();
        if (config.config_operation == set && config.value) after.set(key, config.value->str());
        if (config.config_operation == remove) after.erase(key);
        // The worst that another operation on this list can lead to.
        if (config.config_operation >= append && key == "cleanup.policy") after.set(key, "compact,delete");
    }
    return after;
}

metadata::ConfigMap settings_after(const Call& /*call*/,
                                   const protocol::AlterConfigsRequest::AlterConfigsResource& resource) {
    metadata::ConfigMap after;
    for (const auto& config : resource.configs)
        if (config.value) after.set(config.name.str(), config.value->str());
    return after;
}

/// Returns the records of topics with tables that the request would delete by copying a topic again, or expose to
/// retention and compaction by turning its table off.
std::vector<Removal> find_released_by(const Call& call, const auto& request) {
    std::vector<Removal> removals;
    for (const auto& resource : request.resources) {
        if (resource.resource_type != static_cast<std::int8_t>(metadata::ResourceType::topic)) continue;
        const auto changes = [&resource](std::string_view key) {
            return std::ranges::any_of(resource.configs, [key](const auto& each) { return each.name.view() == key; });
        };
        if (changes(metadata::mirror_keys::copy_again)) {
            if (auto table = find_guarded_table(call, resource.resource_name)) removals.push_back({std::move(*table)});
        } else if (changes(metadata::table_mode_key)) {
            if (auto removal = find_released_records(call, resource.resource_name, settings_after(call, resource)))
                removals.push_back(std::move(*removal));
        }
    }
    return removals;
}

template <class Request>
Answer<typename Request::Response> alter(Call& call, Request& request) {
    typename Request::Response refused;
    const auto refuse = [&refused](const auto& resource, ErrorCode error, std::string_view message) {
        auto& told = refused.responses.emplace_back();
        told.resource_type = resource.resource_type;
        told.resource_name = resource.resource_name;
        told.error_code = error;
        told.error_message = protocol::error_text(message);
    };
    std::erase_if(request.resources, [&](const auto& resource) {
        if (may_alter(call, resource.resource_type, resource.resource_name)) {
            if (!may_set_mirror_keys(call, resource.configs)) {
                refuse(resource, ErrorCode::cluster_authorization_failed, mirrors_need_alter);
                return true;
            }
            if (resource.resource_type == static_cast<std::int8_t>(metadata::ResourceType::topic) &&
                !may_set_table_keys(call, resource.resource_name, resource.configs)) {
                refuse(resource, ErrorCode::topic_authorization_failed, tables_need_read);
                return true;
            }
            if (const auto topic = forbidden_dead_letter_topic(call, resource)) {
                refuse(resource, ErrorCode::topic_authorization_failed,
                       fmt::format("Choosing the dead-letter topic '{:.249}' needs Write on it.", *topic));
                return true;
            }
            if constexpr (std::is_same_v<Request, protocol::IncrementalAlterConfigsRequest>) {
                if (resource.resource_type == static_cast<std::int8_t>(metadata::ResourceType::broker_logger)) {
                    const LoggerOutcome outcome = alter_loggers(call, resource, request.validate_only);
                    refuse(resource, outcome.error, outcome.message);
                    if (outcome.error == ErrorCode::none) refused.responses.back().error_message.reset();
                    return true;
                }
            }
            auto wrong = wrong_broker(call, resource.resource_type, resource.resource_name);
            if (!wrong) wrong = without_effect(call, resource);
            if (wrong) refuse(resource, ErrorCode::invalid_request, *wrong);
            return wrong.has_value();
        }
        refuse(resource, refusal_of(static_cast<metadata::ResourceType>(resource.resource_type)), "");
        return true;
    });
    const TableRefusals of_tables = co_await save_in_tables(
        call, find_released_by(call, request), node::ActiveController::default_patience, request.validate_only);
    std::erase_if(request.resources, [&](const auto& resource) {
        const bool is_kept = resource.resource_type == static_cast<std::int8_t>(metadata::ResourceType::topic) &&
                             of_tables.contains(resource.resource_name.str());
        if (is_kept) refuse(resource, ErrorCode::policy_violation, of_tables.at(resource.resource_name.str()));
        return is_kept;
    });
    if (request.resources.empty()) co_return refused;  // nothing is left for the controller
    auto answer = co_await decide(call, request, node::ActiveController::default_patience);
    log_alteration(call, request, answer);
    if (!answer) {
        for (const auto& resource : request.resources)
            refuse(resource, error_of(answer.error()), answer.error().message);
        co_return refused;
    }
    std::ranges::move(refused.responses, std::back_inserter(answer->responses));
    co_return std::move(*answer);
}

}  // namespace

Answer<protocol::AlterConfigsResponse> alter_configs(Call& call, protocol::AlterConfigsRequest& request) {
    return alter(call, request);
}

Answer<protocol::IncrementalAlterConfigsResponse> incremental_alter_configs(
    Call& call, protocol::IncrementalAlterConfigsRequest& request) {
    return alter(call, request);
}

}  // namespace moldau::api
