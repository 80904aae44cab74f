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

using PartitionsByTopic = std::map<std::string_view, std::set<PartitionIndex>>;
using LeaderOffsets = std::map<std::pair<std::string, PartitionIndex>, Offset>;

/// Asks one broker for the high watermarks of partitions that it leads. Those without a response are missing.
runtime::Task<LeaderOffsets> ask_for_watermarks(BrokerLinks& links, NodeId leader, PartitionsByTopic partitions,
                                                runtime::TimePoint deadline);

}  // namespace moldau::node
