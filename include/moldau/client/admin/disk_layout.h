#pragma once
// The log directories of brokers, and moves of replicas between them. Pure.

#include <moldau/client/admin/layout.h>

namespace moldau::client {

struct Disk {
    std::string path;
    std::int64_t total_bytes = -1;  ///< negative if the broker does not tell
    std::int64_t free_bytes = -1;
    bool is_cordoned = false;
    std::map<TopicPartition, std::int64_t> replicas{};  ///< with their sizes
    std::map<TopicPartition, std::int64_t> arriving{};  ///< from another disk, with the bytes copied so far

    /// Returns true if only the reserve is left, so that the disk takes no records of clients.
    bool is_full() const;
};

/// Without those that have failed.
using Disks = std::map<NodeId, std::vector<Disk>>;

struct DiskMove {
    TopicPartition name;
    NodeId broker;
    std::string from;
    std::string to;
    std::int64_t size_bytes = 0;
    std::int64_t missing_bytes = 0;
};

std::vector<DiskMove> running_disk_moves(const Disks& disks);

}  // namespace moldau::client
