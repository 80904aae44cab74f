#pragma once
// Settings that only work if every node enforces them. Pure.

#include <set>
#include <string_view>

#include <moldau/base/result.h>
#include <moldau/metadata/image.h>

namespace moldau::metadata {

inline constexpr std::string_view drained_brokers_key = "moldau.drained.brokers";

std::set<NodeId> drained_brokers(const Image& image);

inline constexpr std::string_view protected_key = "moldau.protected";

/// Returns true for the topics that hold the state of the brokers or of the registry.
bool is_protected_by_default(std::string_view topic);
/// Returns whether clients may neither delete nor trim the topic. A restore may delete a topic that has never opened.
bool is_protected(const Image& image, std::string_view topic);

struct TopicConfig;
/// Returns how the settings `after` remove records of the topic that `before` keeps; an empty text if they remove none.
std::string find_loss(std::string_view topic, const TopicConfig& before, const TopicConfig& after);

/// Returns true for a setting that can only be set for all brokers, and not in server.properties.
bool is_cluster_state(std::string_view key);

/// Fails if a registered node would ignore the setting of a topic or of all brokers.
Result<> check_all_nodes_enforce(const Image& image, std::string_view key, std::string_view value);

}  // namespace moldau::metadata
