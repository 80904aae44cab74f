#pragma once
// A hash that changes when a topic of a group does. It is stored with the group's epoch, and computed as Apache Kafka
// does: a coordinator that takes over need not rebalance.

#include <cstdint>
#include <set>
#include <string_view>

#include <moldau/metadata/image.h>

namespace moldau::coordinator {

/// Of the topics that exist: their ids, partition counts and the racks of their replicas. 0 if there is none.
std::uint64_t hash_of_topics(const metadata::Image& image, const std::set<std::string_view>& names);

}  // namespace moldau::coordinator
