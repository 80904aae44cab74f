#pragma once
// High watermarks of partitions that other brokers lead, for the lag of the groups that this node coordinates.

#include <map>
#include <string>
#include <utility>
#include <vector>

#include <moldau/coordinator/group_machine.h>
#include <moldau/node/broker_links.h>
#include <moldau/node/high_watermarks.h>

namespace moldau::monitor {

using node::LeaderOffsets;

/// Asks all leaders at once, with one request each. Leaves out the partitions of leaders that do not respond within two
/// seconds. Requires: on `home`, the shard of `links`; the arguments outlive the call.
runtime::Task<LeaderOffsets> fetch_leader_offsets(runtime::Shard& home, node::BrokerLinks& links,
                                                  const metadata::Image& image, NodeId self,
                                                  const std::vector<coordinator::GroupStatus>& groups);

}  // namespace moldau::monitor
