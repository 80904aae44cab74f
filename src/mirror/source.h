#pragma once
// Sessions with the sources of mirrors, and with this cluster. They go only where the broker's files allow. Each shard
// has its own.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <moldau/client/session.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/mirror/mirrors.h>

#include "known_brokers.h"

namespace moldau::mirror {

using client::Outcome;
using SessionPtr = std::shared_ptr<client::Session>;

/// For connecting, and for a response.
inline constexpr runtime::Duration source_timeout = std::chrono::seconds(10);

class Sessions {
 public:
    Sessions(const runtime::World& world, runtime::Shard& shard, const node::Node& node, const MirrorOptions& options,
             const KnownBrokers& known);

    /// Reads the mirror's file again and connects. `broker`: an address from the source's metadata, in place of its
    /// bootstrap servers.
    runtime::Task<Outcome<SessionPtr>> open_source(std::string mirror, metadata::MirrorSettings settings,
                                                   std::optional<runtime::Endpoint> broker = std::nullopt);
    /// Returns a session that logs in as this broker.
    SessionPtr local(runtime::Transport& transport);
    /// Closes all sessions, and opens no more.
    void close();

    runtime::Shard& shard() const { return shard_; }
    runtime::Disk& disk() const { return world_.disk; }

 private:
    class Gatekeeper;
    SessionPtr make(std::shared_ptr<Gatekeeper> gatekeeper, client::SessionOptions options);
    /// Lets close() reach the session.
    SessionPtr track(SessionPtr session);

    runtime::World world_;
    runtime::Shard& shard_;
    const node::Node& node_;
    const MirrorOptions& options_;
    const KnownBrokers& known_;
    std::vector<std::weak_ptr<client::Session>> sessions_;
    bool is_closed_ = false;
};

/// Asks for the source's metadata (without `topics`: all), and checks that it is the mirror's cluster.
runtime::Task<Outcome<>> refresh_source(client::Session& source, std::string cluster_id,
                                        std::optional<std::vector<std::string>> topics);

/// Returns why the source's topic is not the one that `copy` was made of; an empty text if it is.
std::string obstacle_at_source(const client::TopicInfo* topic, const metadata::MirrorTopic& copy);

}  // namespace moldau::mirror
