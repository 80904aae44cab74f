#pragma once
// The assignor `simple` of share groups. Pure.

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <moldau/base/ids.h>

namespace moldau::coordinator {

using SharedPartitions = std::set<std::pair<TopicId, PartitionIndex>>;
/// By member id.
using ShareAssignments = std::map<std::string, SharedPartitions, std::less<>>;
/// The topics that each member subscribes to, as far as they have partitions to assign.
using ShareSubscribers = std::map<std::string_view, std::set<TopicId>>;

/// Gives each partition to ⌈members / partitions⌉ members, so that all members have work, and spreads the partitions
/// evenly. Members keep their `current` partitions where that allows it. With different subscriptions each topic is
/// assigned by itself. The result has an entry for each member.
ShareAssignments assign_simple(const ShareSubscribers& members, const SharedPartitions& partitions,
                               const ShareAssignments& current);

}  // namespace moldau::coordinator
