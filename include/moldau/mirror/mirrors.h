#pragma once
// The mirrors of a broker: each shard copies the partitions that it leads, and the active broker with the lowest id
// synchronises topics, settings, group offsets and ACLs (ADR 0019). Nothing runs while the cluster has no mirror. Owned
// by app or by the simulator; on the first shard.

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <moldau/node/node.h>

namespace moldau::mirror {

/// The source's address and login, from a mirror's file.
struct SourceAccess {
    std::string bootstrap_servers;
    net::Credentials credentials{};
};

struct MirrorOptions {
    /// Reads the file of a mirror; `nullopt` if it has none. May block. Null: no mirror has a file.
    std::function<Result<std::optional<SourceAccess>>(const std::string& mirror)> read_access{};
    runtime::Duration round_interval = std::chrono::seconds(5);
};

class Mirrors : public node::MirrorPort {
 public:
    /// `local` reaches the brokers of this cluster. Requires: the broker serves clients.
    virtual void start(runtime::Transport& local) = 0;
    /// Closes all connections and waits for the tasks. Also allowed without start().
    virtual runtime::Task<void> stop() = 0;
    /// Returns its part of /metrics.
    virtual runtime::Task<std::string> metrics() = 0;
};

/// Registers the result with `node`. Requires: the shards do not run yet.
std::unique_ptr<Mirrors> make_mirrors(const runtime::World& world, node::Node& node, MirrorOptions options = {});

}  // namespace moldau::mirror
