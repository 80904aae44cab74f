#pragma once
// A reassignment moves a partition to other brokers in two steps, as Kafka does (KIP-455):
//   1. The new replicas are added to the old ones and copy the records.
//   2. Once they are in sync, the old replicas leave.
// `adding_replicas` and `removing_replicas` name the two groups while it runs.

#include <moldau/metadata/image.h>

namespace moldau::controller {

bool is_reassigning(const metadata::Partition& partition);

/// Changes the partition to step 1. A running reassignment is replaced.
void begin_reassignment(const metadata::Image& image, metadata::Partition& partition,
                        const std::vector<NodeId>& target_replicas);

/// Gives the replicas that leave their places in `original` again, so that a revert keeps the preferred leader. Kafka
/// lists them last. The order of the target replicas does not change.
void keep_original_order(const metadata::Image& image, metadata::Partition& partition,
                         const std::vector<NodeId>& original);

/// Changes the partition to step 2 if its in-sync replicas allow that.
void complete_reassignment(const metadata::Image& image, metadata::Partition& partition);

/// Returns the partition to the replicas that it had before. Requires: a reassignment is running. If only new replicas
/// are in sync, an old one replaces them, which may lose records: then the result is false.
bool revert_reassignment(const metadata::Image& image, metadata::Partition& partition);

}  // namespace moldau::controller
