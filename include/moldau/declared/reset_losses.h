#pragma once
// Finds the settings whose reset by --prune would lose records. A value that a file declares is the operator's choice,
// and is no such loss. On the session's shard.

#include <string>
#include <vector>

#include <moldau/client/session.h>
#include <moldau/declared/difference.h>

namespace moldau::declared {

/// Returns a sentence for each topic, and for the cluster, that would keep fewer records under the defaults of some
/// broker. A reset counts as a loss if the user may not read these defaults.
runtime::Task<client::Outcome<std::vector<std::string>>> find_reset_losses(client::Session& session,
                                                                           const ClusterState& present,
                                                                           const BrokerChanges& changes);

}  // namespace moldau::declared
