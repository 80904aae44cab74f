#pragma once
// An entry of log.dirs, or a separate metadata.log.dir, while the node has it open. Owned by Volumes.

#include <memory>
#include <string>
#include <vector>

#include <moldau/replication/partition.h>
#include <moldau/storage/log_directory.h>

namespace moldau::node {

struct NodeDirectory {
    std::unique_ptr<storage::LogDirectory> storage;
    bool takes_replicas = true;
    bool has_metadata_log = false;
    bool has_stale_replicas = false;                                    ///< at the start (ADR 0011)
    std::vector<std::unique_ptr<replication::PartitionTools>> tools{};  ///< one a shard

    const std::string& path() const { return storage->path(); }
    const Uuid& id() const { return *storage->meta()->directory_id; }
};

struct NodeDirectories {
    std::vector<NodeDirectory> open;
    std::vector<std::string> unreadable;  ///< entries of log.dirs that failed at the start
};

}  // namespace moldau::node
