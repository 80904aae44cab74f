#pragma once
// Runs the recovery of a start on a node's directories without changing them, to find what would stay offline. Waits
// for the disk.

#include <cstddef>
#include <string>
#include <vector>

#include <moldau/runtime/disk.h>

#include "storage/metadata_log.h"
#include "storage/node_properties.h"

namespace moldau::cli {

struct Rehearsal {
    std::vector<std::string> failures;  ///< why the node does not start, or a directory stays offline
    std::vector<std::string> offline;   ///< why replicas do not open
    std::vector<std::string> cut;       ///< replicas that open, but move records into a saved tail
    std::size_t opened_replicas = 0;
    std::size_t lost_replicas = 0;  ///< their directory is gone, and other brokers have replicas
};

/// Requires: all directories are formatted for this node, and no broker runs on them.
Rehearsal rehearse_start(runtime::Disk& disk, const NodeProperties& node, const StoredMetadata& stored);

}  // namespace moldau::cli
