#pragma once
// The cluster's name, and whether the bootstrap broker reaches a controller. On the session's shard.

#include <moldau/client/admin/problems.h>

namespace moldau::client {

struct Standing {
    std::string cluster_name{};  ///< may be empty
    bool lacks_controller = false;
};

inline constexpr std::string_view no_quorum_text =
    "The broker reaches no active controller: the quorum has lost its majority, or the broker is cut off. Until that "
    "ends, nothing can be created or changed, and no partition gets a new leader.";

/// Returns the defaults for a broker that does not report this.
runtime::Task<Outcome<Standing>> fetch_standing(Session& session);

/// Adds the cluster's name, and the partitions whose retention a timestamp blocks. Requires: the session is open.
runtime::Task<void> add_standing(Session& session, ClusterState& state);

}  // namespace moldau::client
