#pragma once
// Asks the leaders about the records that groups have not read. DescribeLag and /metrics share it.

#include <span>
#include <vector>

#include <moldau/node/lag_causes.h>
#include <moldau/node/node.h>

namespace moldau::node {

/// Returns one entry for each group. Leaves out the partitions whose leaders do not respond within two seconds.
/// Requires: on `home`; the groups outlive the call.
runtime::Task<std::vector<GroupLag>> inspect_groups(Node& node, runtime::Shard& home,
                                                    std::vector<const coordinator::GroupStatus*> groups);

/// Returns one finding for each position. Those of partitions that this node does not lead stay unknown, and so do
/// those that it has not reached within a second. Requires: as above.
runtime::Task<std::vector<PositionFinding>> inspect_positions(Node& node, runtime::Shard& home,
                                                              std::span<const Position> positions);

}  // namespace moldau::node
