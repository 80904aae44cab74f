#pragma once
// Looks up the high watermarks of partitions at their leaders, for the lag of share groups.

#include <map>
#include <set>
#include <utility>

#include <moldau/node/node.h>

namespace moldau::node {

using HighWatermarks = std::map<std::pair<TopicId, PartitionIndex>, Offset>;

/// Asks all leaders at once. Leaves out the partitions whose leaders do not respond within two seconds.
/// Requires: on `home`.
runtime::Task<HighWatermarks> find_high_watermarks(Node& node, runtime::Shard& home,
                                                   std::set<std::pair<TopicId, PartitionIndex>> partitions);

}  // namespace moldau::node
