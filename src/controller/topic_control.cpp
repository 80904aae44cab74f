#include "topic_control.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <type_traits>

#include <fmt/ranges.h>

#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/image_writer.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/metadata/tables.h>
#include <moldau/metadata/topic_name.h>

#include "api_error.h"
#include "assignment.h"
#include "config_control.h"
#include "rule_check.h"

namespace moldau::controller {

using metadata::Partition;
using protocol::ErrorCode;

namespace {

using CreatableTopic = protocol::CreateTopicsRequest::CreatableTopic;
using CreatableTopicResult = protocol::CreateTopicsResponse::CreatableTopicResult;

const ApiError too_many_partitions{ErrorCode::policy_violation, "Excessively large number of partitions per request."};
const ApiError duplicate_name{ErrorCode::invalid_request, "Duplicate topic name."};

/// Returns the keys that more than one of `elements` has.
template <class Elements, class KeyOf = std::identity>
auto given_twice(const Elements& elements, KeyOf key_of = {}) {
    using Key = std::remove_cvref_t<std::invoke_result_t<KeyOf, const typename Elements::value_type&>>;
    std::set<Key> seen;
    std::set<Key> twice;
    for (const auto& element : elements) {
        const Key key = key_of(element);
        if (!seen.insert(key).second) twice.insert(key);
    }
    return twice;
}

void set_initial_epochs(const metadata::MirrorTopic& mirror, Partition& partition) {
    partition.leader_epoch = mirror.initial_epoch();
    partition.partition_epoch = partition.leader_epoch.value();
}

ApiError none_is_active(PartitionIndex index) {
    return {ErrorCode::invalid_replica_assignment,
            fmt::format("All brokers specified in the manual partition assignment for partition {} are fenced or in "
                        "controlled shutdown.",
                        index)};
}

/// One topic of a request to create some.
class TopicCreation {
 public:
    TopicCreation(const TopicControl& control, const CreatableTopic& topic) : control_(control), topic_(topic) {}

    /// Appends the topic's records and fills the result; or tells why not, and appends nothing.
    ApiError create(const metadata::TopicRules& rules, Records& records, CreatableTopicResult& result) {
        if (auto error = check_name(); error.is_error()) return error;
        Records config_records;
        if (auto error = settle_configs(config_records); error.is_error()) return error;
        if (auto error = topic_.assignments.empty() ? place() : assign(); error.is_error()) return error;
        if (auto error = check_rules(rules, facts()); error.is_error()) return error;

        const TopicId id = random_topic_id(control_.context.random);
        protocol::TopicRecord record;
        record.name = topic_.name.owned();
        record.topic_id = id;
        records.push_back({std::move(record), 0});
        std::ranges::move(config_records, std::back_inserter(records));
        const std::int32_t min_in_sync = control_.config.topic(own_).min_insync_replicas;
        for (auto& [index, partition] : partitions_) {
            add_eligible_leaders(control_.image, min_in_sync, partition);
            set_initial_epochs(metadata::mirror_topic_of(own_), partition);
            records.push_back(metadata::versioned(metadata::partition_record(id, index, partition),
                                                  control_.image.metadata_version()));
        }
        describe(id, result);
        return {};
    }

 private:
    metadata::TopicFacts facts() const {
        return {.name = topic_.name,
                .checks_name = true,
                .partitions = partitions_.size(),
                .replicas = {partitions_.begin()->second.replicas.size()},
                .setting = [this](std::string_view key) { return control_.config.topic_value(own_, key); }};
    }

    ApiError check_name() const {
        const std::string_view name = topic_.name;
        if (control_.image.find_topic(name) != nullptr) {
            return {ErrorCode::topic_already_exists, fmt::format("Topic '{}' already exists.", name)};
        }
        if (const auto valid = metadata::check_topic_name(name); !valid) {
            return {ErrorCode::invalid_topic_exception, valid.error().message};
        }
        if (!metadata::has_collision_characters(name)) return {};
        const auto similar = control_.image.find_similar_name(name);
        if (!similar) return {};
        return {ErrorCode::invalid_topic_exception,
                fmt::format("Topic '{}' collides with existing topic: {}", name, *similar)};
    }

    ApiError settle_configs(Records& records) {
        std::vector<std::string> without_value;
        std::vector<ConfigChange> changes;
        for (const auto& config : topic_.configs) {
            if (!config.value) {
                without_value.push_back(config.name.str());
                continue;
            }
            own_.set(config.name.str(), config.value->str());
        }
        if (!without_value.empty()) {
            return {ErrorCode::invalid_config,
                    fmt::format("Null value not supported for topic configs: {}", fmt::join(without_value, ","))};
        }
        for (const auto& [key, value] : own_) changes.push_back({key, ConfigOperation::set, value});
        if (changes.empty()) return {};  // under settings of the broker that are against each other, too
        const ApiError error =
            change_settings(control_.image, control_.config, {metadata::ResourceType::topic, topic_.name.str()},
                            changes, true, records);
        clear_eligible_leaders(control_.image, records);
        return error;
    }

    ApiError assign() {
        if (topic_.replication_factor != -1) {
            return {ErrorCode::invalid_request,
                    "A manual partition assignment was specified, but replication factor was not set to -1."};
        }
        if (topic_.num_partitions != -1) {
            return {ErrorCode::invalid_request,
                    "A manual partition assignment was specified, but numPartitions was not set to -1."};
        }
        std::optional<std::size_t> replication_factor;
        for (const auto& assignment : topic_.assignments) {
            if (partitions_.contains(assignment.partition_index)) {
                return {ErrorCode::invalid_replica_assignment,
                        fmt::format("Found multiple manual partition assignments for partition {}",
                                    assignment.partition_index)};
            }
            if (auto error = check_assignment(control_.image, assignment.broker_ids, replication_factor);
                error.is_error()) {
                return error;
            }
            replication_factor = assignment.broker_ids.size();
            auto partition = new_partition(control_.image, assignment.broker_ids);
            if (!partition) return none_is_active(assignment.partition_index);
            partitions_[assignment.partition_index] = *std::move(partition);
        }
        if (partitions_.begin()->first != PartitionIndex(0) ||
            partitions_.rbegin()->first.value() != static_cast<std::int32_t>(partitions_.size()) - 1) {
            return {ErrorCode::invalid_replica_assignment,
                    "partitions should be a consecutive 0-based integer sequence"};
        }
        return {};
    }

    ApiError place() {
        if (topic_.replication_factor < -1 || topic_.replication_factor == 0) {
            return {ErrorCode::invalid_replication_factor,
                    "Replication factor must be larger than 0, or -1 to use the default value."};
        }
        if (topic_.num_partitions < -1 || topic_.num_partitions == 0) {
            return {ErrorCode::invalid_partitions, "Number of partitions was set to an invalid non-positive value."};
        }
        const metadata::ReplicationDefaults& defaults = control_.defaults;
        const std::int32_t count =
            topic_.num_partitions == -1 ? control_.config.broker().num_partitions : topic_.num_partitions;
        const bool takes_default = topic_.replication_factor == -1;
        const std::int16_t factor = takes_default ? defaults.factor() : topic_.replication_factor;
        auto placed =
            placed_partitions(control_.image, defaults.expected_brokers(), count, factor, control_.context.random);
        if (!placed && takes_default && defaults.expects_three_brokers())
            *placed.error().message += " Start the other brokers, or set default.replication.factor to their number.";
        if (!placed) return std::move(placed).error();
        for (std::size_t i = 0; i < placed->size(); ++i) {
            partitions_[PartitionIndex(static_cast<std::int32_t>(i))] = std::move((*placed)[i]);
        }
        return {};
    }

    void describe(const TopicId& id, CreatableTopicResult& result) const {
        result.topic_id = id;
        result.num_partitions = static_cast<std::int32_t>(partitions_.size());
        result.replication_factor = static_cast<std::int16_t>(partitions_.begin()->second.replicas.size());
        result.configs.emplace();
        for (const metadata::DescribedConfig& config : control_.config.describe_topic(own_)) {
            auto& described = result.configs->emplace_back();
            described.name = config.name;
            described.value = config.value;
            described.read_only = config.read_only;
            described.config_source = static_cast<std::int8_t>(config.source);
            described.is_sensitive = config.sensitive;
        }
    }

    const TopicControl& control_;
    const CreatableTopic& topic_;
    metadata::ConfigMap own_;
    std::map<PartitionIndex, Partition> partitions_;
};

std::int64_t partitions_asked_for(const protocol::CreateTopicsRequest& request, std::int32_t default_count) {
    std::int64_t total = 0;
    for (const CreatableTopic& topic : request.topics) {
        if (!topic.assignments.empty()) {
            total += static_cast<std::int64_t>(topic.assignments.size());
        } else {
            total += topic.num_partitions == -1 ? default_count : std::max(topic.num_partitions, 0);
        }
    }
    return total;
}

CreatableTopicResult& add_result(protocol::CreateTopicsResponse& response, std::string_view name,
                                 const ApiError& error) {
    CreatableTopicResult& result = response.topics.emplace_back();
    result.name = std::string(name);
    result.error_code = error.code;
    result.error_message = error_text(error);
    return result;
}

}  // namespace

Uuid random_topic_id(const RandomBits& random) {
    // As Java's random ids: version 4, variant 1; Kafka keeps the ids 0 and 1 for itself.
    constexpr std::uint64_t version = 0x4000;
    constexpr std::uint64_t variant = std::uint64_t{1} << 63;
    for (;;) {
        const std::uint64_t high = (random() & ~std::uint64_t{0xf000}) | version;
        const Uuid id = Uuid::from_halves(high, (random() & ~(std::uint64_t{3} << 62)) | variant);
        // Tools take a name that begins with '-' for an option.
        if (!id.to_string().starts_with('-')) return id;
    }
}

Steps TopicControl::create(const protocol::CreateTopicsRequest& request,
                           protocol::CreateTopicsResponse& response) const {
    co_yield Grouping::atomic;
    const metadata::TopicRules rules(image);
    const bool too_many = partitions_asked_for(request, config.broker().num_partitions) > max_partitions_per_request;
    const auto twice = given_twice(request.topics, [](const auto& topic) { return topic.name.view(); });
    for (const CreatableTopic& topic : request.topics) {
        if (twice.contains(topic.name)) continue;
        if (topic.name == metadata::cluster_metadata_topic) {
            add_result(
                response, topic.name,
                {ErrorCode::invalid_request, fmt::format("Creation of internal topic {} is prohibited.", topic.name)});
            continue;
        }
        CreatableTopicResult result;
        Records records;
        const ApiError error =
            too_many ? too_many_partitions : TopicCreation(*this, topic).create(rules, records, result);
        co_yield Effort{settings_effort.units + records.size()};
        if (!request.validate_only) co_yield std::move(records);
        if (error.is_error()) {
            add_result(response, topic.name, error);
            continue;
        }
        result.name = topic.name.owned();
        result.error_message.reset();
        response.topics.push_back(std::move(result));
    }
    for (const std::string_view name : twice) add_result(response, name, duplicate_name);
}

Steps TopicControl::remove(const protocol::DeleteTopicsRequest& request,
                           protocol::DeleteTopicsResponse& response) const {
    co_yield Grouping::together;
    const auto add = [&](std::optional<std::string> name, const TopicId& id, const ApiError& error) {
        auto& result = response.responses.emplace_back();
        result.name = name;
        result.topic_id = id;
        result.error_code = error.code;
        result.error_message = error_text(error);
    };
    const auto own = [](const protocol::Text& text) { return text.str(); };
    if (!config.broker().delete_topic_enable) {
        const ApiError disabled{ErrorCode::topic_deletion_disabled,
                                "Topic deletion is disabled (delete.topic.enable)."};
        for (const auto& name : request.topic_names) add(name.str(), {}, disabled);
        for (const auto& topic : request.topics) add(topic.name.transform(own), topic.topic_id, disabled);
        co_return;
    }

    std::vector<std::string_view> names(request.topic_names.begin(), request.topic_names.end());
    std::vector<TopicId> ids;
    std::map<TopicId, std::string_view> closures;
    for (const auto& topic : request.topics) {
        if (!topic.closure.empty()) closures[topic.topic_id] = topic.closure.view();
        const bool has_id = !topic.topic_id.is_zero();
        if (topic.name && has_id) {
            add(topic.name->str(), topic.topic_id,
                {ErrorCode::invalid_request, "You may not specify both topic name and topic id."});
        } else if (topic.name) {
            names.push_back(*topic.name);
        } else if (has_id) {
            ids.push_back(topic.topic_id);
        } else {
            add(std::nullopt, {}, {ErrorCode::invalid_request, "Neither topic name nor id were specified."});
        }
    }
    const auto names_twice = given_twice(names);
    const auto ids_twice = given_twice(ids);
    for (const std::string_view name : names_twice) add(std::string(name), {}, duplicate_name);
    for (const TopicId& id : ids_twice) add(std::nullopt, id, {ErrorCode::invalid_request, "Duplicate topic id."});

    std::map<TopicId, metadata::TopicPtr> removed;
    for (const TopicId& id : ids) {
        co_yield Effort{};
        if (ids_twice.contains(id)) continue;
        if (metadata::TopicPtr topic = image.find_topic(id)) {
            removed.emplace(id, std::move(topic));
        } else {
            add(std::nullopt, id, {ErrorCode::unknown_topic_id, "This server does not host this topic ID."});
        }
    }
    for (const std::string_view name : names) {
        co_yield Effort{};
        if (names_twice.contains(name)) continue;
        metadata::TopicPtr topic = image.find_topic(name);
        if (topic == nullptr) {
            add(std::string(name), {},
                {ErrorCode::unknown_topic_or_partition, "This server does not host this topic-partition."});
        } else if (const TopicId id = topic->id; ids_twice.contains(id) || removed.contains(id)) {
            // As Apache Kafka, which gives one answer for both then and keeps the topic.
            removed.erase(id);
            add(std::string(name), id,
                {ErrorCode::invalid_request, "The provided topic name maps to an ID that was already supplied."});
        } else {
            removed.emplace(id, std::move(topic));
        }
    }
    for (const auto& [id, topic] : removed) {
        if (metadata::is_protected(image, topic->name)) {
            add(topic->name, id,
                {ErrorCode::policy_violation, "The topic is protected; set moldau.protected=false first."});
            continue;
        }
        if (closures.contains(id) && closures.at(id) != metadata::closure_of(image, topic->name)) {
            add(topic->name, id,
                {ErrorCode::policy_violation, "The topic may have taken records since its table's flush; try again."});
            continue;
        }
        protocol::RemoveTopicRecord record;
        record.topic_id = id;
        co_yield VersionedRecord{record, 0};
        add(topic->name, id, {});
    }
}

namespace {

using CreatePartitionsTopic = protocol::CreatePartitionsRequest::CreatePartitionsTopic;

std::int64_t count_additional(const metadata::Image& image, const protocol::CreatePartitionsRequest& request) {
    std::int64_t total = 0;
    for (const CreatePartitionsTopic& wanted : request.topics) {
        const metadata::TopicPtr topic = image.find_topic(wanted.name.view());
        if (topic == nullptr) continue;
        total += std::max(wanted.count - static_cast<std::int64_t>(topic->partitions.size()), std::int64_t{0});
    }
    return total;
}

ApiError add_partitions_to(const TopicControl& control, const metadata::TopicRules& rules,
                           const CreatePartitionsTopic& request, Records& records) {
    const metadata::TopicPtr topic = control.image.find_topic(request.name.view());
    if (topic == nullptr) return {ErrorCode::unknown_topic_or_partition, std::nullopt};
    if (metadata::is_broker_state(topic->name)) {
        return {ErrorCode::invalid_partitions,
                fmt::format("The partition count of {} cannot change. Brokers locate its records by a hash that "
                            "depends on this count, so they would no longer find them.",
                            topic->name)};
    }
    const auto before = static_cast<std::int32_t>(topic->partitions.size());
    if (request.count == before) {
        return {ErrorCode::invalid_partitions, fmt::format("Topic already has {} partition(s).", before)};
    }
    if (request.count < before) {
        return {ErrorCode::invalid_partitions,
                fmt::format("The topic {} currently has {} partition(s); {} would not be an increase.", topic->name,
                            before, request.count)};
    }
    if (topic->name == metadata::registry_topic) {
        return {ErrorCode::invalid_partitions,
                fmt::format("The partition count of {} cannot change. A schema registry needs exactly one partition.",
                            topic->name)};
    }
    if (auto error = check_rules(rules, {.name = topic->name, .partitions = request.count}); error.is_error())
        return error;
    const std::int32_t additional = request.count - before;
    // During a move, a partition has its old and its new replicas.
    const Partition& first = topic->partitions.begin()->second;
    const std::size_t replication_factor = first.replicas.size() - first.removing_replicas.size();

    std::vector<Partition> partitions;
    if (request.assignments) {
        if (request.assignments->size() != static_cast<std::size_t>(additional)) {
            return {
                ErrorCode::invalid_replica_assignment,
                fmt::format("Attempted to add {} additional partition(s), but only {} assignment(s) were specified.",
                            additional, request.assignments->size())};
        }
        for (const auto& assignment : *request.assignments) {
            if (auto error = check_assignment(control.image, assignment.broker_ids, replication_factor);
                error.is_error()) {
                return error;
            }
            auto partition = new_partition(control.image, assignment.broker_ids);
            if (!partition)
                return none_is_active(PartitionIndex(before + static_cast<std::int32_t>(partitions.size())));
            partitions.push_back(*std::move(partition));
        }
    } else {
        auto placed = placed_partitions(control.image, control.defaults.expected_brokers(), additional,
                                        static_cast<std::int32_t>(replication_factor), control.context.random);
        if (!placed) return std::move(placed).error();
        partitions = *std::move(placed);
    }
    const std::int32_t min_in_sync = control.config.topic(std::string_view(topic->name)).min_insync_replicas;
    for (Partition& partition : partitions) {
        add_eligible_leaders(control.image, min_in_sync, partition);
        set_initial_epochs(metadata::mirror_topic_of(control.image, topic->name), partition);
    }
    for (std::int32_t i = 0; i < additional; ++i) {
        records.push_back(metadata::versioned(
            metadata::partition_record(topic->id, PartitionIndex(before + i), partitions[static_cast<std::size_t>(i)]),
            control.image.metadata_version()));
    }
    return {};
}

}  // namespace

Outcome<protocol::CreatePartitionsResponse> TopicControl::add_partitions(
    const protocol::CreatePartitionsRequest& request) const {
    Outcome<protocol::CreatePartitionsResponse> outcome;
    const metadata::TopicRules rules(image);
    const auto add = [&](std::string_view name, const ApiError& error) {
        auto& result = outcome.response.results.emplace_back();
        result.name = std::string(name);
        result.error_code = error.code;
        result.error_message = error_text(error);
    };
    const auto twice = given_twice(request.topics, [](const auto& topic) { return topic.name.view(); });
    for (const std::string_view name : twice) add(name, duplicate_name);
    const bool too_many = count_additional(image, request) > max_partitions_per_request;
    for (const CreatePartitionsTopic& topic : request.topics) {
        if (twice.contains(topic.name)) continue;
        Records records;
        const ApiError error = too_many ? too_many_partitions : add_partitions_to(*this, rules, topic, records);
        add(topic.name, error);
        if (!error.is_error()) std::ranges::move(records, std::back_inserter(outcome.records));
    }
    if (request.validate_only) outcome.records.clear();
    return outcome;
}

}  // namespace moldau::controller
