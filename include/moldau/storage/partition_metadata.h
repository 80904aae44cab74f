#pragma once
// `partition.metadata`: which topic a partition's directory belongs to. Waits for the device.

#include <optional>
#include <string>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/base/result.h>
#include <moldau/runtime/disk.h>

namespace moldau::storage {

/// Nothing when there is no such file. Errors: invalid, io.
Result<std::optional<TopicId>> read_partition_metadata(runtime::Disk& disk, const std::string& directory);
Result<> write_partition_metadata(runtime::Disk& disk, const std::string& directory, const TopicId& id);

struct NewPartition {
    std::string directory;
    TopicId topic_id;
};

/// Creates those directories below `root` that are missing, each with its `partition.metadata`, and shares the syncs
/// among them. Returns the ones that it created; fewer after a shortage. Errors: of a sync.
Result<std::vector<std::string>> create_partition_directories(runtime::Disk& disk, const std::string& root,
                                                              const std::vector<NewPartition>& partitions);

}  // namespace moldau::storage
