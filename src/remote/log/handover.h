#pragma once
// Gives a partition another leader, by requests that Apache Kafka's controllers know too.

#include <moldau/node/node.h>
#include <moldau/tiering/catalogue.h>

namespace moldau::remote {

/// Makes another in-sync replica the preferred leader, and elects it. This broker becomes the last replica, so that
/// repeated handovers reach all of them. Returns the new leader. Requires: called on `home`.
runtime::Task<Result<NodeId>> hand_over(runtime::Shard& home, node::Node& node, tiering::PartitionKey key);

}  // namespace moldau::remote
