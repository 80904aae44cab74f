#pragma once
// What the connections of one shard share. Shared by them and the server; touched on its shard alone.

#include <map>

#include <moldau/net/server.h>
#include <moldau/net/service.h>
#include <moldau/runtime/async.h>

#include "connection_core.h"
#include "refusal_log.h"

namespace moldau::net {

class Connection;

/// The time since a shard's load was last measured.
struct LoadRound {
    std::uint64_t number = 1;
    runtime::TimePoint begin{};
    runtime::Duration busy_before{};
    std::size_t active_connections = 0;
};

struct ShardConnections {
    ShardConnections(runtime::Shard& on_shard, runtime::Disk& on_disk, Service& by_service, const ServerOptions& with,
                     std::size_t budget_bytes);

    /// Whether a frame is held back for want of the budget of nodes, or of that of clients.
    bool is_budget_wanted(bool by_nodes) const;

    runtime::Shard& shard;
    runtime::Disk& disk;
    Service& service;
    const ServerOptions options;
    const ConnectionLimits limits;
    RequestBudget budget;
    RequestBudget node_budget;
    RequestBudget login_budget;       // strangers must not hold up clients that have logged in
    RequestBudget node_login_budget;  // nor, from another listener, the logins of nodes
    RefusalLog refusals;
    runtime::Gate gate;  // every connection holds it until it is destroyed

    /// Open ones, in the order of their ids.
    std::map<std::uint64_t, Connection*> open;
    /// Those of them whose reader is paused. No other can wait for a budget, so its changes need not visit idle ones.
    std::map<std::uint64_t, Connection*> paused;

    bool is_draining = false;

    LoadRound load_round;
    /// The next so many connections that send something move to `destination`.
    std::size_t departures = 0;
    std::weak_ptr<ShardConnections> destination;

    // Bytes on their way between a system call and their owner: never kept over a wait, so one of each is enough.
    Buffer read_scratch;
    Buffer write_scratch;
};

}  // namespace moldau::net
