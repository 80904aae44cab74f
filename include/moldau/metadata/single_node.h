#pragma once
// Tells a cluster of one node from others, and judges its replication factors: Kafka's default of three replicas for
// internal topics leaves such a cluster without consumer groups. Pure.

#include <cstdint>
#include <string>
#include <vector>

#include <moldau/config/properties.h>
#include <moldau/metadata/image.h>

namespace moldau::metadata {

/// Returns how many controllers the settings of a node name.
std::size_t configured_controllers(const Properties& file);

/// Returns whether the settings of a node tell of others: it is broker or controller alone, or there are several
/// controllers.
bool expects_other_nodes(const Properties& file);

/// Returns how many replicas an internal topic is created with: the value of its setting `key` if that is in `file`;
/// otherwise one as long as this node is alone in its cluster, and Kafka's default of three in any other.
std::int16_t internal_topic_replicas(const Image& image, const Properties& file, std::string_view key);

/// Returns a sentence for each replication factor in `file` that a cluster of one node cannot reach. Empty if `file`
/// says that there are other nodes.
std::vector<std::string> unreachable_replication_factors(const Properties& file);

}  // namespace moldau::metadata
