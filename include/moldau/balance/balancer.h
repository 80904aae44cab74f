#pragma once
// Moves replicas and leaders by itself (ADR 0022). Each broker has one; that of the running broker with the lowest id
// acts, as a client with the node's credentials. Owned by the broker; on the first shard.

#include <memory>

#include <moldau/api/api_service.h>
#include <moldau/background/service.h>
#include <moldau/node/node.h>

namespace moldau::balance {

/// Registers the result with `apis`. Running moves go on after its stop. Requires: the shards do not run yet.
std::unique_ptr<background::Service> make_balancer(runtime::Shard& shard, node::Node& node, api::ApiServices& apis);

}  // namespace moldau::balance
