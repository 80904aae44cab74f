#pragma once
// Collects the state of a cluster for `cluster health`, from all its brokers. On the command's shard.

#include <moldau/client/admin/problems.h>

namespace moldau::client {

/// Connects to the bootstrap addresses of `origin`, which may be those of brokers or controllers. Fails only if the
/// node there cannot describe the cluster; failures of other nodes are part of the state.
runtime::Task<Outcome<ClusterState>> survey_cluster(const Session& origin);

}  // namespace moldau::client
