#pragma once
// The state of a node's directories, for DescribeLogDirs and the metrics.

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include <moldau/node/view.h>
#include <moldau/storage/saved_tail.h>

namespace moldau::node {

/// A replica that is being moved into a directory.
struct ArrivingReplica {
    storage::TopicPartition name;
    std::uint64_t copied_bytes = 0;
    std::int64_t offset_lag = 0;  ///< counts the segment that is being copied as a whole
};

struct DirectoryReport {
    std::string path;
    bool takes_replicas = true;  ///< false for a separate metadata.log.dir
    bool is_offline = false;
    Uuid id{};  ///< zero unless the directory was opened
    PartitionTable partitions{};
    std::vector<ArrivingReplica> arriving{};
};

/// Returns the tails of the online directories that health and the metrics report. Waits for the disk.
Result<std::vector<storage::SavedTail>> list_saved_tails(runtime::Disk& disk,
                                                         std::span<const DirectoryReport> directories);

}  // namespace moldau::node
