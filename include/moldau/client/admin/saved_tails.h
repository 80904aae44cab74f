#pragma once
// The health check for committed records that a leader lacks (docs/internals/formats/saved-tails.md). On the command's
// shard.

#include <moldau/client/admin/problems.h>
#include <moldau/client/session.h>

namespace moldau::client {

/// Asks `broker`, the bootstrap broker of `session`, for saved and unsaved tails.
runtime::Task<void> add_tail_problems(Session& session, NodeId broker, ClusterState& state);

}  // namespace moldau::client
