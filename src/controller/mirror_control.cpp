#include "mirror_control.h"

#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/image_writer.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/metadata/node_kind.h>
#include <moldau/metadata/topic_name.h>

#include "assignment.h"
#include "topic_control.h"

namespace moldau::controller {
namespace {

using metadata::MirrorState;
using metadata::MirrorTopic;
namespace mirror_keys = metadata::mirror_keys;

template <class... Args>
ApiError broken_mirror_rule(fmt::format_string<Args...> format, Args&&... args) {
    return {protocol::ErrorCode::invalid_config, fmt::format(format, std::forward<Args>(args)...)};
}

ApiError check_nodes_know_mirrors(const metadata::Image& image) {
    const std::optional<NodeId> node = metadata::find_kafka_node(image);
    if (!node) return {};
    return broken_mirror_rule("Node {} runs Apache Kafka, which has no mirrors. Migrate it first.", *node);
}

metadata::ConfigMap with_changes(metadata::ConfigMap settings, const std::vector<ConfigChange>& changes) {
    for (const ConfigChange& change : changes) {
        if (change.operation == ConfigOperation::remove) {
            settings.erase(change.key);
        } else {
            settings.set(change.key, change.value);
        }
    }
    return settings;
}

ApiError check_mirror_removal(const metadata::Image& image, std::string_view mirror) {
    for (const auto& [name, topic] : metadata::mirror_topics_of(image))
        if (topic.mirror == mirror && is_read_only(topic.state))
            return broken_mirror_rule("Topic '{}' is {}. Promote or delete the topics of mirror '{}' first.", name,
                                      name_of(topic.state), mirror);
    return {};
}

ApiError check_mirror_definitions(const metadata::Image& image, const std::vector<ConfigChange>& changes) {
    const auto after = with_changes(image.configs_of({metadata::ResourceType::broker, ""}), changes);
    for (const ConfigChange& change : changes) {
        if (!metadata::is_mirror_key(change.key)) continue;
        const auto [mirror, key] = metadata::split_mirror_key(change.key);
        if (change.operation == ConfigOperation::remove) {
            if (key != metadata::mirror_defining_key) continue;
            if (auto error = check_mirror_removal(image, mirror); error.is_error()) return error;
            continue;
        }
        Result<> valid = metadata::check_mirror_name(mirror);
        if (valid) valid = metadata::MirrorSettings().set(key, change.value);
        if (!valid) return broken_mirror_rule("{}", valid.error().message);
        if (after.find(metadata::mirror_key(mirror, metadata::mirror_defining_key)) == nullptr)
            return broken_mirror_rule("There is no mirror '{}'.", mirror);
        if (auto error = check_nodes_know_mirrors(image); error.is_error()) return error;
    }
    return {};
}

bool may_change_state(MirrorState from, MirrorState to) {
    switch (to) {
        case MirrorState::mirroring:
            return from != MirrorState::adopting;
        case MirrorState::adopting:
            return false;
        case MirrorState::restoring:
        case MirrorState::paused:
            return from == MirrorState::mirroring;
        case MirrorState::promoted:
            return from == MirrorState::mirroring || from == MirrorState::frozen || from == MirrorState::adopting;
        case MirrorState::frozen:
            return !is_copy(from);
        case MirrorState::none:
            return from == MirrorState::frozen;
    }
    return false;
}

/// The change of one topic's settings.
class MirrorTopicChange {
 public:
    MirrorTopicChange(const metadata::Image& image, const std::string& name, std::vector<ConfigChange>& changes)
        : image_(image),
          name_(name),
          changes_(changes),
          settings_(image.configs_of({metadata::ResourceType::topic, name})),
          before_(metadata::mirror_topic_of(settings_)) {}

    ApiError create() {
        if (auto error = check_target(); error.is_error()) return error;
        const bool may_begin = after_.state == MirrorState::mirroring || after_.state == MirrorState::adopting;
        if (may_begin && after_.source_epoch && after_.source_id) return {};
        return broken_mirror_rule("Only a mirror or a restore creates topics with the settings moldau.mirror.*.");
    }

    ApiError check_expectations(const metadata::Topic& topic) {
        const auto expected = take(mirror_keys::expected_state);
        if (!expected) return broken_mirror_rule("Only 'moldau mirror' changes the settings moldau.mirror.*.");
        const auto expected_epochs = take(mirror_keys::expected_epochs);
        std::int64_t epochs = 0;
        for (const auto& [index, partition] : topic.partitions) epochs += partition.leader_epoch.value();
        if (metadata::parse_mirror_state(*expected) != before_.state ||
            (expected_epochs && *expected_epochs != std::to_string(epochs)))
            return {protocol::ErrorCode::invalid_update_version,
                    fmt::format("The topic has changed meanwhile; its state is {}.", name_of(before_.state))};
        return {};
    }

    ApiError alter(const metadata::Topic& topic, Records& epoch_records) {
        if (auto error = check_expectations(topic); error.is_error()) return error;
        if (changes_.empty()) return {};
        if (auto error = check_target(); error.is_error()) return error;
        if (after_.state == before_.state) return keep_state(topic, epoch_records);
        if (!may_change_state(before_.state, after_.state))
            return broken_mirror_rule("The state of topic '{}' cannot change from {} to {}.", name_,
                                      name_of(before_.state), name_of(after_.state));
        if (is_copy(before_.state) && after_.state == MirrorState::promoted) {
            promote(topic, epoch_records);
            return {};
        }
        if (!is_copy(before_.state) && is_copy(after_.state)) attach();
        for (const auto& [index, partition] : topic.partitions)
            raise(topic, index, partition.leader_epoch + 1, epoch_records);
        return {};
    }

 private:
    /// Removes the change of `key`, and returns its value.
    std::optional<std::string> take(std::string_view key) {
        const auto found = std::ranges::find(changes_, key, &ConfigChange::key);
        if (found == changes_.end()) return std::nullopt;
        std::string value = std::move(found->value);
        changes_.erase(found);
        return value;
    }

    ApiError check_target() {
        if (take(mirror_keys::first_own_epoch))
            return broken_mirror_rule("Only the controller sets {}.", mirror_keys::first_own_epoch);
        if (metadata::is_broker_state(name_)) return broken_mirror_rule("Topic '{}' cannot be mirrored.", name_);
        after_ = metadata::mirror_topic_of(with_changes(settings_, changes_));
        if (!is_read_only(after_.state) || after_.state == MirrorState::adopting) return {};
        const std::string key = metadata::mirror_key(after_.mirror, metadata::mirror_defining_key);
        if (image_.find_config({metadata::ResourceType::broker, ""}, key) == nullptr)
            return broken_mirror_rule("There is no mirror '{}'.", after_.mirror);
        if (is_copy(before_.state) && after_.mirror != before_.mirror)
            return broken_mirror_rule("Topic '{}' belongs to mirror '{}'.", name_, before_.mirror);
        return is_read_only(before_.state) ? ApiError{} : check_nodes_know_mirrors(image_);
    }

    ApiError keep_state(const metadata::Topic& topic, Records& epoch_records) {
        if (!is_copy(before_.state))
            return broken_mirror_rule("Topic '{}' does not copy a source; its state is {}.", name_,
                                      name_of(before_.state));
        // The source's metadata may have come from an outdated broker.
        if (!after_.source_epoch || after_.source_epoch < before_.source_epoch) {
            take(mirror_keys::source_epoch);
            return {};
        }
        for (const auto& [index, partition] : topic.partitions)
            if (partition.leader_epoch <= *after_.source_epoch)
                raise(topic, index, after_.initial_epoch(), epoch_records);
        return {};
    }

    void promote(const metadata::Topic& topic, Records& epoch_records) {
        LeaderEpoch first = before_.source_epoch.value_or(LeaderEpoch(0));
        for (const auto& [index, partition] : topic.partitions) first = std::max(first, partition.leader_epoch);
        first = first + metadata::mirror_epoch_margin;
        changes_.push_back({std::string(mirror_keys::first_own_epoch), ConfigOperation::set, fmt::to_string(first)});
        // The cluster's defaults may keep fewer records by now.
        const bool keeps_inherited = metadata::is_protected(image_, name_);
        for (const std::string& key : before_.inherited)
            if (!metadata::is_mirror_key(key) && !keeps_inherited)
                changes_.push_back({key, ConfigOperation::remove, ""});
        for (const std::string_view key : {mirror_keys::inherited, mirror_keys::resets_groups})
            changes_.push_back({std::string(key), ConfigOperation::remove, ""});
        for (const auto& [index, partition] : topic.partitions) raise(topic, index, first, epoch_records);
    }

    /// Nothing is fetched until the mirror has checked the source and set its epoch again.
    void attach() {
        take(mirror_keys::source_epoch);
        changes_.push_back({std::string(mirror_keys::source_epoch), ConfigOperation::remove, ""});
        if (!before_.first_own_epoch)
            changes_.push_back({std::string(mirror_keys::first_own_epoch), ConfigOperation::set, "0"});
    }

    /// A PartitionChangeRecord could add only 1 to the leader epoch.
    void raise(const metadata::Topic& topic, PartitionIndex index, LeaderEpoch epoch, Records& records) const {
        metadata::Partition partition = *topic.partitions.find(index);
        partition.leader_epoch = epoch;
        partition.partition_epoch = std::max(partition.partition_epoch + 1, epoch.value());
        records.push_back(
            metadata::versioned(metadata::partition_record(topic.id, index, partition), image_.metadata_version()));
    }

    const metadata::Image& image_;
    const std::string& name_;
    std::vector<ConfigChange>& changes_;
    const metadata::ConfigMap& settings_;
    const MirrorTopic before_;
    MirrorTopic after_;
};

}  // namespace

ApiError apply_mirror_rules(const metadata::Image& image, const metadata::ConfigResource& resource, bool creating,
                            std::vector<ConfigChange>& changes, Records& epoch_records) {
    if (std::ranges::none_of(changes, metadata::is_mirror_key, &ConfigChange::key)) return {};
    if (resource.type == metadata::ResourceType::broker)
        return resource.name.empty() ? check_mirror_definitions(image, changes)
                                     : broken_mirror_rule("A mirror belongs to the cluster, not to one broker.");
    if (resource.type != metadata::ResourceType::topic) return {};
    // The epochs are computed from these values.
    for (const ConfigChange& change : changes)
        if (const metadata::ConfigDef* def = metadata::find_config(resource.type, change.key);
            def != nullptr && change.operation == ConfigOperation::set)
            if (const Result<> valid = metadata::check_value(*def, change.value); !valid)
                return broken_mirror_rule("{}", valid.error().message);
    MirrorTopicChange change(image, resource.name, changes);
    if (creating) return change.create();
    const metadata::TopicPtr topic = image.find_topic(std::string_view(resource.name));
    if (topic == nullptr)
        return {protocol::ErrorCode::unknown_topic_or_partition,
                fmt::format("The topic '{}' does not exist.", resource.name)};
    return change.alter(*topic, epoch_records);
}

ApiError copy_topic_again(const metadata::Image& image, const metadata::ConfigView& config, const std::string& name,
                          std::vector<ConfigChange> changes, const RandomBits& random, Records& records) {
    const metadata::TopicPtr topic = image.find_topic(std::string_view(name));
    MOLDAU_ASSERT(topic != nullptr);
    if (auto error = MirrorTopicChange(image, name, changes).check_expectations(*topic); error.is_error()) return error;
    metadata::ConfigMap settings = image.configs_of({metadata::ResourceType::topic, name});
    const MirrorTopic mirrored = metadata::mirror_topic_of(settings);
    if (changes.size() != 1 || mirrored.state != MirrorState::mirroring || !mirrored.source_epoch)
        return broken_mirror_rule(
            "A topic can be copied again from its source only in the state 'mirroring', after "
            "the mirror has checked the source, and with no other config change in the request.");
    if (metadata::is_protected(image, name))
        return {protocol::ErrorCode::policy_violation,
                fmt::format("It is protected, and copying it again would delete the records that the source lacks. If "
                            "you want that, set {}=false here until it is copied.",
                            metadata::protected_key)};
    settings.erase(std::string(mirror_keys::first_own_epoch));
    settings.erase(std::string(mirror_keys::current_at));
    // A round that still sees the former topic may raise a group to its log start.
    settings.set(std::string(mirror_keys::resets_groups), "true");

    protocol::RemoveTopicRecord removal;
    removal.topic_id = topic->id;
    protocol::TopicRecord creation;
    creation.name = name;
    creation.topic_id = random_topic_id(random);
    Records made{{removal, 0}, {creation, 0}};
    for (const auto& [key, value] : settings)
        made.push_back({config_record({metadata::ResourceType::topic, name}, key, value), 0});
    for (const auto& [index, former] : topic->partitions) {
        std::vector<NodeId> replicas = former.replicas;
        std::erase_if(replicas, [&](NodeId id) { return std::ranges::count(former.removing_replicas, id) > 0; });
        std::optional<metadata::Partition> partition = new_partition(image, std::move(replicas));
        if (!partition)
            return {protocol::ErrorCode::leader_not_available, fmt::format("No replica of partition {} is up.", index)};
        add_eligible_leaders(image, config.topic(settings).min_insync_replicas, *partition);
        partition->leader_epoch = former.leader_epoch + 1;
        partition->partition_epoch = partition->leader_epoch.value();
        made.push_back(metadata::versioned(metadata::partition_record(creation.topic_id, index, *partition),
                                           image.metadata_version()));
    }
    std::ranges::move(made, std::back_inserter(records));
    return {};
}

ApiError check_no_mirror_owns(const metadata::Image& image, const std::string& topic, const Records& made) {
    const auto owned = metadata::settings_owned_by_mirror(image, topic);
    for (const VersionedRecord& each : made)
        if (const auto* setting = std::get_if<protocol::ConfigRecord>(&each.record);
            setting != nullptr && owned.contains(setting->name.view()))
            return broken_mirror_rule(
                "Mirror '{0}' copies {1} from its source. Change it there, or first add it to the settings that "
                "'moldau mirror alter {0} --exclude-settings' names.",
                metadata::mirror_topic_of(image, topic).mirror, setting->name.view());
    return {};
}

void note_compaction(const metadata::Image& image, const std::string& topic, Records& made) {
    const auto turns_it_on = [](const VersionedRecord& each) {
        const auto* setting = std::get_if<protocol::ConfigRecord>(&each.record);
        return setting != nullptr && setting->name.view() == "cleanup.policy" && setting->value &&
               setting->value->view().contains("compact");
    };
    if (std::ranges::none_of(made, turns_it_on)) return;
    const MirrorTopic mirrored = metadata::mirror_topic_of(image, topic);
    if (mirrored.state != MirrorState::promoted || mirrored.current_at) return;
    made.push_back(
        {config_record({metadata::ResourceType::topic, topic}, std::string(mirror_keys::current_at), std::string("0")),
         0});
}

bool has_read_only_topic(const metadata::Image& image) {
    return metadata::has_mirrors(image) && std::ranges::any_of(metadata::mirror_topics_of(image), [](const auto& each) {
               return is_read_only(each.second.state);
           });
}

}  // namespace moldau::controller
