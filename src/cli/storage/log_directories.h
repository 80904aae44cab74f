#pragma once
// What is in a node's log directories. Waits for the disk.

#include <optional>
#include <string>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/client/failure.h>
#include <moldau/config/properties.h>
#include <moldau/runtime/disk.h>

namespace moldau::cli {

struct LogDirectory {
    std::string path;
    bool exists = false;
    std::optional<metadata::Properties> meta;  ///< of meta.properties; none: not formatted
    std::string problem;                       ///< why meta.properties could not be read
    bool holds_metadata_log = false;           ///< a node has run on it, whatever meta.properties says
};

std::vector<LogDirectory> inspect(runtime::Disk& disk, const std::vector<std::string>& paths);

/// Returns what is wrong if a node has run with its metadata log in another directory than `metadata_dir`.
std::optional<std::string> find_misplaced_metadata_log(const std::vector<LogDirectory>& directories,
                                                       const std::string& metadata_dir);

/// As `storage info` of node `self` prints them.
struct DirectoriesReport {
    std::string text;
    bool has_problems = false;
};
DirectoriesReport report_on(const std::vector<LogDirectory>& directories, NodeId self);

}  // namespace moldau::cli
