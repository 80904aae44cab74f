#pragma once
// Share groups at the time of a scrape: the deliveries of this node's partitions, and the lag of the share partitions
// whose state this node coordinates.

#include <moldau/node/node.h>

#include "page.h"

namespace moldau::monitor {

/// Adds nothing while share groups are off. Requires: on `home`; the node serves.
runtime::Task<void> add_share_metrics(Page& page, node::Node& node, const runtime::World& world, runtime::Shard& home);

}  // namespace moldau::monitor
