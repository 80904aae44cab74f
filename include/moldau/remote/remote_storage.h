#pragma once
// The tiered storage of a broker (ADR 0020): it follows the catalogue of remote segments, and gives each tiered replica
// a task that copies, releases and deletes. Owned by app or by the simulator; on the first shard.

#include <functional>
#include <memory>
#include <string>

#include <moldau/client/session.h>
#include <moldau/node/node.h>
#include <moldau/objects/store.h>
#include <moldau/runtime/workers.h>

namespace moldau::remote {

/// The references outlive the result of make_remote_storage().
struct RemoteOptions {
    objects::Store& store;
    std::string key_prefix;
    runtime::Workers& uploads;
    runtime::Workers& requests;  ///< for all other calls, which must not wait for long uploads
    std::size_t max_piece_bytes = 4 << 20;
    std::size_t max_pack_bytes = 64 << 20;
};

struct BackupOptions {
    runtime::Transport& transport;  ///< reaches the brokers of this cluster
};

class RemoteStorage : public node::RemotePort {
 public:
    /// Waits for nothing. Requires: the node has joined.
    virtual void start() = 0;
    /// Requires: after start(), and the broker serves clients.
    virtual void start_backups(BackupOptions options) = 0;
    /// Cancels the calls of the store and waits for the tasks. Also allowed without start().
    virtual runtime::Task<void> stop() = 0;
    /// Returns its part of /metrics.
    virtual runtime::Task<std::string> metrics() = 0;
};

/// Registers the result with `node`. Requires: the shards do not run yet.
std::unique_ptr<RemoteStorage> make_remote_storage(const runtime::World& world, node::Node& node,
                                                   RemoteOptions options);

}  // namespace moldau::remote
