#pragma once
// The state of the cluster's own balancer. On the command's shard.

#include <string>
#include <vector>

#include <moldau/base/json.h>
#include <moldau/client/session.h>

namespace moldau::client {

struct BalancerStatus {
    NodeId broker;
    std::string state;
    std::string reason;
    std::vector<std::pair<Timestamp, std::string>> actions{};  ///< the oldest first
};

runtime::Task<Outcome<BalancerStatus>> fetch_balancer_status(Session& session);
runtime::Task<Outcome<>> enable_balancer(Session& session, bool is_enabled);
runtime::Task<Outcome<>> pause_balancer(Session& session, bool is_paused);

/// Writes an object.
Json& write_balancer_status(Json& json, const BalancerStatus& status);

}  // namespace moldau::client
