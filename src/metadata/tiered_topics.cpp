#include <algorithm>
#include <vector>

#include <fmt/ranges.h>

#include <moldau/config/config_def.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/metadata/topic_name.h>

namespace moldau::metadata {
namespace {

bool has_replica_on(const Topic& topic, NodeId node) {
    for (const auto& [index, partition] : topic.partitions)
        if (std::ranges::find(partition.replicas, node) != partition.replicas.end()) return true;
    return false;
}

std::unexpected<Error> reject_tiered(const std::vector<std::string>& topics) {
    return fail(
        Errc::unsupported,
        fmt::format("this node has no tiered storage, which is enabled for {} '{}'. Give it {}=true and a store "
                    "that Moldau supports (docs/operating/tiering.md), or move the replicas to other brokers",
                    topics.size() == 1 ? "topic" : "topics", fmt::join(topics, "', '"), remote_storage_key));
}

ConfigResource catalogue_resource() {
    return {ResourceType::topic, std::string(remote_metadata_topic)};
}

}  // namespace

std::int64_t backup_sequence(const Image& image) {
    const std::string* value = image.find_config(catalogue_resource(), backup_sequence_key);
    return value == nullptr ? 0 : parse_integer(*value);
}

std::int64_t backup_generation(const Image& image) {
    const std::string* value = image.find_config(catalogue_resource(), backup_generation_key);
    return value == nullptr ? 0 : parse_integer(*value);
}

const std::string* find_lockout(const Image& image) {
    return image.find_config({ResourceType::broker, ""}, clone_key);
}

bool have_settings_changed(const Image& before, const Image& after) {
    const auto without_catalogue = [](const Image& image) {
        auto configs = image.configs;
        configs.erase(catalogue_resource());
        return configs;
    };
    return without_catalogue(before) != without_catalogue(after);
}

bool has_written_backups(const Image& image, TopicId owner) {
    const std::string* value = image.find_config({ResourceType::broker, ""}, backup_owner_key);
    return value != nullptr && *value == owner.to_string();
}

bool has_remote_storage(const Properties& file) {
    const auto found = file.find(remote_storage_key);
    return found != file.end() && parse_boolean(found->second);
}

bool is_remote_storage_setting(const Properties& file, std::string_view key) {
    const auto has_prefix = [&](std::string_view name, std::string_view otherwise) {
        const auto found = file.find(name);
        return key.starts_with(found == file.end() ? otherwise : found->second);
    };
    return has_remote_storage(file) && (has_prefix("remote.log.storage.manager.impl.prefix", "rsm.config.") ||
                                        has_prefix("remote.log.metadata.manager.impl.prefix", "rlmm.config."));
}

bool is_tiered(const Image& image, const std::string& topic) {
    const std::string* value = image.find_config({ResourceType::topic, topic}, "remote.storage.enable");
    return value != nullptr && parse_boolean(*value);
}

Result<> check_tiering_of(const Image& image, const std::string& topic, bool has_store) {
    if (!has_store && is_tiered(image, topic)) return reject_tiered({topic});
    return {};
}

Result<> check_tiered_replicas(const Image& image, NodeId node, const Properties& file) {
    if (has_remote_storage(file)) return {};
    std::vector<std::string> topics;
    for (const auto& [name, topic] : image.topics_by_name)
        if (is_tiered(image, name) && has_replica_on(*topic, node)) topics.push_back(name);
    if (topics.empty()) return {};
    return reject_tiered(topics);
}

}  // namespace moldau::metadata
