#include "min_in_sync.h"

#include <algorithm>

#include <moldau/metadata/replication_defaults.h>

#include "config_control.h"

namespace moldau::controller {

using metadata::ResourceType;

Steps raise_min_in_sync(const metadata::Image& image) {
    const std::string key(metadata::min_in_sync_key);
    const auto has_two_replicas = [](const auto& each) {
        const metadata::Partition& partition = each.second;
        return partition.replicas.size() - partition.removing_replicas.size() == 2;
    };
    for (const auto& [name, topic] : image.topics_by_name) {
        const metadata::ConfigResource resource{ResourceType::topic, name};
        if (image.find_config(resource, key) == nullptr && std::ranges::any_of(topic->partitions, has_two_replicas))
            co_yield VersionedRecord{config_record(resource, key, "1"), 0};
        co_yield Effort{1 + (topic->partitions.size() / 10)};
    }
    // Eligible leaders stay, because a higher minimum commits no record that they lack.
    const std::string value = std::to_string(metadata::safe_min_in_sync);
    co_yield VersionedRecord{config_record({ResourceType::broker, ""}, key, value), 0};
}

void note_chosen_min_in_sync(const metadata::Image& image, Records& made) {
    const metadata::ConfigResource all_brokers{ResourceType::broker, ""};
    const std::string chosen_key(metadata::min_in_sync_chosen_key);
    for (const VersionedRecord& each : made) {
        const auto* record = std::get_if<protocol::ConfigRecord>(&each.record);
        if (record == nullptr || record->name != metadata::min_in_sync_key) continue;
        if (static_cast<ResourceType>(record->resource_type) != ResourceType::broker) continue;
        if (!record->resource_name.view().empty()) continue;
        if (record->value && record->value->view() == "1") {
            made.push_back({config_record(all_brokers, chosen_key, "true"), 0});
        } else if (image.find_config(all_brokers, chosen_key) != nullptr) {
            made.push_back({config_record(all_brokers, chosen_key, std::nullopt), 0});
        }
        return;
    }
}

}  // namespace moldau::controller
