#pragma once
// Asks a broker for certificates that expire soon, for `cluster health`. On the session's shard.

#include <moldau/client/admin/problems.h>

namespace moldau::client {

/// Requires: `session` leads to `broker`.
runtime::Task<void> add_certificate_problems(Session& session, NodeId broker, ClusterState& state);

}  // namespace moldau::client
