#pragma once
// Moves replicas and leaders by itself (ADR 0022). Each broker has one; that of the running broker with the lowest id
// acts, as a client with the node's credentials. Owned by app or by the simulator; on the first shard.

#include <memory>
#include <string>

#include <moldau/api/balance_port.h>
#include <moldau/node/node.h>

namespace moldau::balance {

class Balancer : public api::BalancePort {
 public:
    /// `transport` reaches the brokers of this cluster. Requires: the broker serves clients.
    virtual void start(runtime::Transport& transport) = 0;
    /// Running moves go on. Also allowed without start().
    virtual runtime::Task<void> stop() = 0;
    /// Returns its part of /metrics.
    virtual std::string metrics() const = 0;
};

std::unique_ptr<Balancer> make_balancer(runtime::Shard& shard, node::Node& node);

}  // namespace moldau::balance
