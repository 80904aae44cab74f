#pragma once
// The mirrors of a broker: each shard copies the partitions that it leads, and the active broker with the lowest id
// synchronises topics, settings, group offsets and ACLs (ADR 0019). Nothing runs while the cluster has no mirror. Owned
// by the broker; on the first shard.

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <moldau/background/service.h>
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

/// Registers the result with `node`. Requires: the shards do not run yet.
std::unique_ptr<background::Service> make_mirrors(const runtime::World& world, node::Node& node,
                                                  MirrorOptions options = {});

}  // namespace moldau::mirror
