#pragma once
// Work that a broker does beside its requests, mostly as a client of its own cluster. Owned by broker::Broker, which
// decides the order of the calls; on the first shard.

#include <chrono>
#include <string>
#include <string_view>

#include <moldau/runtime/shard.h>
#include <moldau/runtime/transport.h>

namespace moldau::background {

/// The longest wait for a call to a share that may hang. Such a call cannot be cancelled.
inline constexpr std::chrono::seconds storage_timeout{10};

struct StopRule {
    /// Partitions need the service while the node hands them over. Other services stop before that.
    bool follows_leave = false;
    /// Names a service that calls storage which may hang. The broker abandons its stop after `storage_timeout`.
    std::string_view hanging_part{};
};

class Service {
 public:
    virtual ~Service() = default;

    /// Prepares what partitions need before the first request. Waits for nothing. Requires: the node has joined.
    virtual void prepare() {}
    /// `local` reaches the brokers of this cluster, and outlives the stop. Requires: the broker serves clients.
    virtual void start(runtime::Transport& local) = 0;
    /// Ends the work and waits for its tasks. Also allowed without prepare() or start().
    virtual runtime::Task<void> stop() = 0;
    virtual StopRule stop_rule() const { return {}; }
    /// Returns its part of /metrics. Allowed at any time.
    virtual runtime::Task<std::string> metrics() = 0;
};

}  // namespace moldau::background
