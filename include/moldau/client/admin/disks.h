#pragma once
// Log directories that lack space or have failed. On the command's shard.

#include <cstdint>
#include <string>
#include <vector>

#include <moldau/client/session.h>

namespace moldau::client {

struct UnusableDisk {
    std::string directory;
    std::int64_t free_bytes = 0;
    NodeId broker = no_node;
    bool has_failed = false;
    bool still_has_room = false;  ///< but less than a tenth of its size, as for the alert MoldauDiskAlmostFull
};

/// Returns the log directories that refuse the records of clients, or soon will. Requires: `broker` is the bootstrap
/// broker.
runtime::Task<Outcome<std::vector<UnusableDisk>>> fetch_unusable_disks(Session& session, NodeId broker);

}  // namespace moldau::client
