#pragma once
// Lists of replicas, and the log directories that belong to them.

#include <vector>

#include <moldau/metadata/directories.h>

namespace moldau::controller {

bool contains(const std::vector<NodeId>& nodes, NodeId node);
bool contains_all(const std::vector<NodeId>& nodes, const std::vector<NodeId>& others);
/// Returns `nodes` without those in `removed`, in the same order.
std::vector<NodeId> without(std::vector<NodeId> nodes, const std::vector<NodeId>& removed);

/// Requires: `node` has a replica.
void set_directory(metadata::Partition& partition, NodeId node, const Uuid& directory);

/// Notes that the replica is in its broker's only directory, if it was in one that is gone: the disk was replaced.
void move_to_present_directory(const metadata::Image& image, metadata::Partition& partition, NodeId node);

/// Replaces the replicas. Those that stay keep their directories.
void set_replicas(const metadata::Image& image, metadata::Partition& partition, std::vector<NodeId> replicas);

}  // namespace moldau::controller
