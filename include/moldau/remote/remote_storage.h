#pragma once
// The tiered storage of a broker (ADR 0020): it follows the catalogue of remote segments, and gives each tiered replica
// a task that copies, releases and deletes. It also writes the backups. Owned by the broker; on the first shard.

#include <memory>
#include <string>

#include <moldau/background/service.h>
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

/// Registers the result with `node`. Requires: the shards do not run yet.
std::unique_ptr<background::Service> make_remote_storage(const runtime::World& world, node::Node& node,
                                                         RemoteOptions options);
/// The same for a broker without a store. The service only reports that the cluster's backups lack this broker.
std::unique_ptr<background::Service> make_missing_store(const runtime::World& world, node::Node& node);

}  // namespace moldau::remote
