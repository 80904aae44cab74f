#include "config_control.h"

#include <algorithm>
#include <ranges>
#include <set>

#include <fmt/ranges.h>

#include <moldau/base/assert.h>
#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/image_builder.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/metadata/node_kind.h>
#include <moldau/metadata/replication_defaults.h>
#include <moldau/metadata/tables.h>
#include <moldau/metadata/tiered_topics.h>

#include "min_in_sync.h"
#include "mirror_control.h"
#include "partition_change.h"
#include "protection_check.h"
#include "rule_check.h"

namespace moldau::controller {

using metadata::ConfigResource;
using metadata::ResourceType;
using protocol::ErrorCode;

namespace {

using metadata::min_in_sync_key;

std::string_view name_of(ConfigOperation operation) {
    return operation == ConfigOperation::append ? "APPEND" : "SUBTRACT";
}

/// Null when the key is no list.
const metadata::ConfigDef* find_list(ResourceType type, std::string_view key) {
    const metadata::ConfigDef* def = type == ResourceType::broker
                                         ? metadata::find_broker_config(key)
                                         : metadata::find_config(metadata::config_table(type), key);
    return def != nullptr && def->type == metadata::ConfigType::list ? def : nullptr;
}

/// As Kafka splits a list whose elements come and go: blanks stay, what is empty at the end does not.
std::vector<std::string> parts_of(std::string_view list) {
    std::vector<std::string> parts;
    for (const auto part : std::views::split(list, ',')) parts.emplace_back(part.begin(), part.end());
    if (parts.size() < 2) return {std::string(list)};
    while (!parts.empty() && parts.back().empty()) parts.pop_back();
    return parts;
}

/// Of a list without a value of its own Kafka changes the default, whatever is in force.
std::string changed_list(const metadata::ConfigDef& def, const std::optional<std::string>& current,
                         const ConfigChange& change) {
    const char* by_default = def.default_value == nullptr ? "" : def.default_value;
    std::vector<std::string> elements = parts_of(current ? *current : by_default);
    std::erase(elements, "");
    for (const std::string& element : parts_of(change.value)) {
        const auto found = std::ranges::find(elements, element);
        if (change.operation == ConfigOperation::append) {
            if (found == elements.end()) elements.push_back(element);
        } else if (found != elements.end()) {
            elements.erase(found);
        }
    }
    return fmt::format("{}", fmt::join(elements, ","));
}

ApiError check_exists(const metadata::Image& image, const ConfigResource& resource) {
    if (resource.type != ResourceType::topic || image.find_topic(std::string_view(resource.name)) != nullptr) return {};
    return {ErrorCode::unknown_topic_or_partition, fmt::format("The topic '{}' does not exist.", resource.name)};
}

std::map<std::string, std::string> settings_of(const metadata::Image& image, const ConfigResource& resource) {
    const metadata::ConfigMap& settings = image.configs_of(resource);
    return {settings.begin(), settings.end()};
}

/// Brokers of Apache Kafka may have a store without announcing it.
ApiError check_brokers_have_stores(const metadata::Image& image) {
    for (const auto& [id, broker] : image.brokers) {
        if (!metadata::runs_kafka(broker) && !announces(broker.features, metadata::tiering_feature))
            return {ErrorCode::invalid_config,
                    fmt::format("remote.storage.enable=true: broker {} has no remote storage; give it {}=true and a "
                                "valid store, and restart it (docs/operating/tiering.md)",
                                id, metadata::remote_storage_key)};
    }
    return {};
}

metadata::Image image_after(const metadata::Image& image, const Records& made) {
    metadata::ImageBuilder builder(image);
    for (const VersionedRecord& each : made) {
        const auto replayed = builder.replay(each.record);
        MOLDAU_ASSERT(replayed.has_value());
    }
    return builder.image();
}

/// Only changed settings count, so that a topic that is older than a rule can still be altered.
ApiError check_rules_after(const metadata::TopicRules& rules, const metadata::Image& image,
                           const metadata::ConfigView& config, const std::string& topic, const Records& made) {
    if (rules.names().empty()) return {};
    const metadata::Image after = image_after(image, made);
    return check_rules(rules, {.name = topic,
                               .setting = [&](std::string_view key) { return config.at(after).topic_value(topic, key); },
                               .former_setting = [&](std::string_view key) { return config.topic_value(topic, key); }});
}

/// All that is in force once `made` is.
ApiError check_together(const metadata::Image& image, const metadata::ConfigView& config,
                        const ConfigResource& resource, const Records& made) {
    if (resource.type != ResourceType::topic && resource.type != ResourceType::broker) return {};
    const metadata::Image changed = image_after(image, made);
    const metadata::ConfigView after = config.at(changed);
    const bool topic = resource.type == ResourceType::topic;
    const auto errors = topic ? metadata::check_together(config, after, resource.name)
                              : metadata::check_together(after, metadata::Occasion::change);
    if (const Result<> table = topic ? metadata::check_table_change(image, changed, resource.name) : Result<>(); !table)
        return {ErrorCode::invalid_config, table.error().message};
    const bool begins_tiering =
        topic && metadata::is_tiered(changed, resource.name) && !metadata::is_tiered(image, resource.name);
    if (errors.empty()) return begins_tiering ? check_brokers_have_stores(image) : ApiError();
    return {topic ? ErrorCode::invalid_config : ErrorCode::invalid_request, fmt::format("{}", fmt::join(errors, "; "))};
}

/// With eligible leader replicas, all controllers must know the same min.insync.replicas.
ApiError check_min_in_sync(const metadata::Image& image, const ConfigResource& resource, const Records& made) {
    if (resource.type != ResourceType::broker || !uses_eligible_leaders(image)) return {};
    for (const VersionedRecord& each : made) {
        const auto& record = std::get<protocol::ConfigRecord>(each.record);
        if (record.name != min_in_sync_key) continue;
        if (!resource.name.empty())
            return {ErrorCode::invalid_config,
                    "Broker-level min.insync.replicas cannot be altered while ELR is enabled."};
        if (!record.value)
            return {ErrorCode::invalid_config,
                    "Cluster-level min.insync.replicas cannot be removed while ELR is enabled."};
    }
    return {};
}

/// New values alone are checked by themselves for brokers: what is there may come from a newer node.
ApiError check_change(const metadata::Image& image, const metadata::ConfigView& config, const ConfigResource& resource,
                      const std::map<std::string, std::string>& after, const std::map<std::string, std::string>& set,
                      const Records& made, bool creating) {
    const bool broker = resource.type == ResourceType::broker;
    if (auto error = check_min_in_sync(image, resource, made); error.is_error()) return error;
    if (auto error = check_settings(config, resource, broker ? set : after); error.is_error()) return error;
    if (auto error = creating ? ApiError{} : check_exists(image, resource); error.is_error()) return error;
    for (const auto& [key, value] : set)
        if (const Result<> enforced = metadata::check_all_nodes_enforce(image, key, value); !enforced)
            return {ErrorCode::invalid_config, enforced.error().message};
    return check_together(image, config, resource, made);
}

ApiError check_request(const auto& resource) {
    const auto type = static_cast<ResourceType>(resource.resource_type);
    if (metadata::config_table(type).empty()) {
        return {ErrorCode::invalid_request, fmt::format("Unknown resource type {}", resource.resource_type)};
    }
    std::set<std::string_view> keys;
    for (const auto& config : resource.configs) {
        if (!keys.insert(config.name.view()).second) {
            return {ErrorCode::invalid_request, "Error due to duplicate config keys"};
        }
    }
    return {};
}

ApiError null_value(std::string_view key) {
    return {ErrorCode::invalid_request, fmt::format("Null value not supported for : {}", key)};
}

ApiError alter(const metadata::Image& image, const metadata::ConfigView& config,
               const protocol::IncrementalAlterConfigsRequest::AlterConfigsResource& resource,
               const RandomBits& random, Records& records) {
    if (static_cast<ResourceType>(resource.resource_type) == ResourceType::broker_logger) {
        const std::string_view logger = resource.configs.empty() ? "" : resource.configs.front().name.view();
        return {ErrorCode::invalid_config, fmt::format("Logger {} does not exist!", logger)};
    }
    if (auto error = check_request(resource); error.is_error()) return error;
    std::vector<ConfigChange> changes;
    for (const auto& from : resource.configs) {
        if (from.config_operation < 0 || from.config_operation > static_cast<int>(ConfigOperation::subtract)) {
            return {
                ErrorCode::invalid_request,
                fmt::format("Unknown operation {} for {}: it must be 0 (set), 1 (delete), 2 (append) or 3 (subtract)",
                            from.config_operation, from.name)};
        }
        const auto operation = static_cast<ConfigOperation>(from.config_operation);
        if (!from.value && operation != ConfigOperation::remove) return null_value(from.name);
        changes.push_back({from.name.str(), operation, from.value ? from.value->str() : ""});
    }
    const ConfigResource changed{static_cast<ResourceType>(resource.resource_type), resource.resource_name.str()};
    if (changed.type == ResourceType::topic && image.find_topic(std::string_view(changed.name)) != nullptr &&
        std::ranges::count(changes, metadata::mirror_keys::copy_again, &ConfigChange::key) > 0)
        return copy_topic_again(image, config, changed.name, std::move(changes), random, records);
    return change_settings(image, config, changed, changes, false, records);
}

/// The older request: all settings that the resource has afterwards.
ApiError alter(const metadata::Image& image, const metadata::ConfigView& config,
               const protocol::AlterConfigsRequest::AlterConfigsResource& from, const RandomBits& /*random*/,
               Records& records) {
    if (auto error = check_request(from); error.is_error()) return error;
    const ConfigResource resource{static_cast<ResourceType>(from.resource_type), from.resource_name.str()};
    const auto before = settings_of(image, resource);
    std::map<std::string, std::string> after;
    Records made;
    for (const auto& setting : from.configs) {
        if (!setting.value) return null_value(setting.name);
        const std::string key = setting.name.str();
        if (metadata::is_mirror_key(key))
            return {ErrorCode::invalid_config, fmt::format("Only 'moldau mirror' changes {}.", key)};
        const std::string value = setting.value->str();
        after[key] = value;
        const auto current = before.find(key);
        if (current == before.end() || current->second != value || resource.type == ResourceType::broker) {
            made.push_back({config_record(resource, key, value), 0});
        }
    }
    for (const auto& [key, value] : before) {
        // The tools that send this request know nothing of mirrors, rules, guards, backups, tables and the balancer.
        const bool stays = metadata::is_mirror_key(key) || metadata::is_cluster_state(key) ||
                           key == metadata::protected_key || key.starts_with("moldau.remote.backup.") ||
                           key.starts_with("moldau.table.") || key.starts_with("moldau.balance.");
        if (!after.contains(key) && !stays) made.push_back({config_record(resource, key, std::nullopt), 0});
    }
    if (auto error = check_change(image, config, resource, after, after, made, false); error.is_error()) return error;
    std::ranges::move(made, std::back_inserter(records));
    return {};
}

/// Raises the leader epochs of a topic that `made` closes. A leader that responds in the new epoch has stopped the
/// writes, and it reports no log end until its high watermark has passed all earlier records.
void fence_closed_topic(const metadata::Image& image, const std::string& name, Records& made) {
    const auto closes = [](const VersionedRecord& each) {
        const auto* setting = std::get_if<protocol::ConfigRecord>(&each.record);
        return setting != nullptr && setting->name.view() == metadata::table_closure_key && setting->value;
    };
    if (std::ranges::none_of(made, closes)) return;
    const metadata::TopicPtr topic = image.find_topic(std::string_view(name));
    for (const auto& [index, partition] : topic->partitions) {
        protocol::PartitionChangeRecord record;
        record.topic_id = topic->id;
        record.partition_id = index;
        record.leader = partition.leader;
        made.push_back(metadata::versioned(std::move(record), image.metadata_version()));
    }
}

bool clears_all_topics(const VersionedRecord& each) {
    const auto* clear = std::get_if<protocol::ClearElrRecord>(&each.record);
    return clear != nullptr && clear->topic_name.empty();
}

/// Each node applies a ClearElrRecord in one turn, so changes of single partitions leave it little to do.
Steps clear_most_eligible_leaders(const metadata::Image& image) {
    constexpr auto marks = metadata::PartitionMarks::with_eligible_leaders();
    constexpr std::size_t left_to_the_record = 1'000;
    std::size_t count = 0;
    for (const auto& [id, topic] : image.topics_by_id.matching(marks)) {
        for (const auto& [index, partition] : topic->partitions.matching(marks)) {
            if (++count <= left_to_the_record) continue;
            protocol::PartitionChangeRecord record;
            record.topic_id = id;
            record.partition_id = index;
            record.eligible_leader_replicas.emplace();
            record.last_known_elr.emplace();
            co_yield metadata::versioned(std::move(record), image.metadata_version());
        }
    }
}

template <class Response, class Request>
Steps alter_all(const metadata::Image& image, const metadata::ConfigView& config, const Request& request,
                const RandomBits& random, Response& response) {
    Records records;
    // Two changes of one request may each be harmless, and delete records together.
    metadata::Image accepted = image;
    const metadata::TopicRules rules(image);
    std::set<std::pair<std::int8_t, std::string_view>> resources;
    std::set<std::pair<std::int8_t, std::string_view>> twice;
    for (const auto& resource : request.resources) {
        const std::pair key{resource.resource_type, resource.resource_name.view()};
        if (!resources.insert(key).second) twice.insert(key);
    }
    for (const auto& resource : request.resources) {
        ApiError error{ErrorCode::invalid_request, "Each resource must appear at most once."};
        if (!twice.contains({resource.resource_type, resource.resource_name.view()})) {
            Records made;
            error = alter(image, config, resource, random, made);
            const bool is_topic = static_cast<ResourceType>(resource.resource_type) == ResourceType::topic;
            const bool is_from_mirror = std::ranges::any_of(
                resource.configs, [](const auto& each) { return metadata::is_mirror_key(each.name.view()); });
            if (!error.is_error() && is_topic && !is_from_mirror)
                error = check_no_mirror_owns(image, resource.resource_name.str(), made);
            if (!error.is_error() && is_topic)
                error = check_rules_after(rules, image, config, resource.resource_name.str(), made);
            if (!error.is_error() && is_topic && !is_from_mirror) {
                note_compaction(image, resource.resource_name.str(), made);
                fence_closed_topic(image, resource.resource_name.str(), made);
            }
            metadata::Image next = image_after(accepted, error.is_error() ? Records() : made);
            // A mirror withholds such settings itself. A refusal here would also block its leader epochs.
            if (!error.is_error() && !(is_topic && is_from_mirror))
                error = check_protection(
                    image, next, config,
                    {static_cast<ResourceType>(resource.resource_type), resource.resource_name.str()});
            if (!error.is_error()) {
                accepted = std::move(next);
                std::ranges::move(made, std::back_inserter(records));
            }
        }
        auto& result = response.responses.emplace_back();
        result.error_code = error.code;
        result.error_message = error_text(error);
        result.resource_type = resource.resource_type;
        result.resource_name = resource.resource_name.owned();
        co_yield settings_effort;
    }
    note_chosen_min_in_sync(image, records);
    clear_eligible_leaders(image, records);
    if (!request.validate_only && std::ranges::any_of(records, clears_all_topics))
        co_yield clear_most_eligible_leaders(image);
    co_yield Grouping::atomic;
    if (!request.validate_only) co_yield std::move(records);
}

}  // namespace

protocol::MetadataRecord config_record(const ConfigResource& resource, const std::string& key,
                                       const std::optional<std::string>& value) {
    protocol::ConfigRecord record;
    record.resource_type = static_cast<std::int8_t>(resource.type);
    record.resource_name = resource.name;
    record.name = key;
    record.value = value;
    return record;
}

void clear_eligible_leaders(const metadata::Image& image, Records& records) {
    if (!uses_eligible_leaders(image)) return;
    Records clearing;
    for (const VersionedRecord& each : records) {
        const auto* setting = std::get_if<protocol::ConfigRecord>(&each.record);
        if (setting == nullptr || setting->name != min_in_sync_key) continue;
        protocol::ClearElrRecord clear;  // of all topics, unless it names one
        if (static_cast<ResourceType>(setting->resource_type) == ResourceType::topic)
            clear.topic_name = setting->resource_name;
        clearing.push_back({std::move(clear), 0});
    }
    std::ranges::move(clearing, std::back_inserter(records));
}

VersionedRecord min_in_sync_of_cluster(const metadata::ConfigView& config) {
    const metadata::Image without_settings;
    const auto value = config.at(without_settings).broker_value(min_in_sync_key);
    return {config_record({ResourceType::broker, ""}, std::string(min_in_sync_key),
                          fmt::format("{}", metadata::parse_integer(*value))),
            0};
}

Records settle_min_in_sync(const metadata::Image& image, const metadata::ConfigView& config) {
    Records records;
    if (image.configs_of({ResourceType::broker, ""}).find(min_in_sync_key) == nullptr)
        records.push_back(min_in_sync_of_cluster(config));
    for (const auto& [resource, settings] : image.configs) {
        if (resource.type == ResourceType::broker && !resource.name.empty() &&
            settings.find(min_in_sync_key) != nullptr)
            records.push_back({config_record(resource, std::string(min_in_sync_key), std::nullopt), 0});
    }
    return records;
}

ApiError change_settings(const metadata::Image& image, const metadata::ConfigView& config,
                         const ConfigResource& resource, std::vector<ConfigChange> changes, bool creating,
                         Records& records) {
    Records epochs;
    if (auto error = apply_mirror_rules(image, resource, creating, changes, epochs); error.is_error()) return error;
    auto after = settings_of(image, resource);
    std::map<std::string, std::string> set;
    Records made;
    for (const ConfigChange& change : changes) {
        const auto found = after.find(change.key);
        const std::optional<std::string> current =
            found == after.end() ? std::nullopt : std::optional<std::string>(found->second);
        std::optional<std::string> value;
        if (change.operation == ConfigOperation::set) {
            value = change.value;
        } else if (change.operation != ConfigOperation::remove) {
            const metadata::ConfigDef* list = find_list(resource.type, change.key);
            if (list == nullptr) {
                return {ErrorCode::invalid_config, fmt::format("Can't {} to key {} because its type is not LIST.",
                                                               name_of(change.operation), change.key)};
            }
            value = changed_list(*list, current, change);
        }
        if (value && value->size() > protocol::max_text_bytes) {
            return {ErrorCode::invalid_config, fmt::format("The value of {} has {} bytes; the limit is {}.", change.key,
                                                           value->size(), protocol::max_text_bytes)};
        }
        // A broker reads its settings anew even when none changed: the files that they name may have.
        if (value == current && resource.type != ResourceType::broker) continue;
        made.push_back({config_record(resource, change.key, value), 0});
        if (value) {
            after[change.key] = *value;
            set[change.key] = *value;
        } else {
            after.erase(change.key);
        }
    }
    if (auto error = check_change(image, config, resource, after, set, made, creating); error.is_error()) return error;
    std::ranges::move(made, std::back_inserter(records));
    std::ranges::move(epochs, std::back_inserter(records));
    return {};
}

Steps Controller::decide(const protocol::IncrementalAlterConfigsRequest& request,
                         protocol::IncrementalAlterConfigsResponse& response, Context context) {
    const Frozen state(*this);
    co_yield alter_all(state.image, state.config, request, context.random, response);
}

Steps Controller::decide(const protocol::AlterConfigsRequest& request, protocol::AlterConfigsResponse& response,
                         Context context) {
    const Frozen state(*this);
    co_yield alter_all(state.image, state.config, request, context.random, response);
}

}  // namespace moldau::controller
