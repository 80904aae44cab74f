#pragma once
// Whether this version of the broker opens a node's log directory, and what to do where it does not. Changes nothing on
// disk. Waits for the disk.

#include <string>
#include <vector>

#include <moldau/runtime/disk.h>

#include "storage/node_properties.h"

namespace moldau::cli {

/// Something to do before the broker starts.
struct Step {
    std::string reason;
    std::vector<std::string> commands{};  ///< in order, as a shell takes them
};

struct Readiness {
    std::vector<std::string> found;            ///< lines about the directory
    std::vector<Step> steps;                   ///< none: the broker opens it
    bool has_only_offline_partitions = false;  ///< the broker starts in spite of the steps
    std::vector<std::string> cut{};            ///< lines about the replicas that would move records into a saved tail
};

/// `config`: the file that `node` was read from, as commands name it.
Readiness check_readiness(runtime::Disk& disk, const NodeProperties& node, const std::string& config);

/// Returns the command that formats the directories of `node`. An empty `cluster_id` stands for a new one, or for that
/// of the other nodes. `adds_directory`: the directory of the metadata log is formatted already.
std::string format_command(const std::string& config, const std::string& cluster_id, const NodeProperties& node,
                           bool adds_directory = false);

}  // namespace moldau::cli
