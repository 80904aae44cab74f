#pragma once
// Keeps clients from deleting the topic that lists the remote segments. Pure.

#include <algorithm>
#include <string>

#include <moldau/config/config_def.h>
#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/metadata/topic_name.h>

namespace moldau::controller {

/// Returns whether the topic's deletion would make the remote records of tiered topics unreadable. An operator who must
/// replace a lost catalogue sets moldau.protected=false on it.
inline bool is_needed_catalogue(const metadata::Image& image, const std::string& topic) {
    if (topic != metadata::remote_metadata_topic) return false;
    const std::string* setting = image.find_config({metadata::ResourceType::topic, topic}, metadata::protected_key);
    if (setting != nullptr && !metadata::parse_boolean(*setting)) return false;
    return std::ranges::any_of(image.topics_by_name,
                               [&image](const auto& each) { return metadata::is_tiered(image, each.first); });
}

}  // namespace moldau::controller
