#pragma once
// Waits, as a client of each running node, until a sandbox's cluster has settled. It has once all those nodes agree:
//
// - the active brokers are exactly the running nodes;
// - each partition has a running leader, unless one of its replicas is down, and exactly its running replicas are in
//   sync;
// - no leader is about to move back to its preferred replica;
// - the coordinators have loaded their groups and transactions, and producers get their ids at once.

#include <functional>
#include <vector>

#include <moldau/cli/cli.h>

#include "sandbox/plans.h"
#include "sandbox/state.h"

namespace moldau::cli {

struct Settling {
    SandboxState state;
    runtime::Duration timeout;
    /// Created once the brokers are active. Those that exist are left alone.
    std::vector<client::NewTopic> topics{};
    /// If false, it waits only for the brokers and their services.
    bool needs_coordinators = true;
    /// Called between two tries. True ends the wait without a failure, because `state` no longer holds.
    std::function<bool()> is_outdated = [] { return false; };
};

/// Prints the cause of a failure.
ExitCode wait_until_settled(const Settling& settling);

/// Returns why the view of one node has not settled; empty if it has.
std::string find_unsettled(const SandboxState& state, const ClusterInfo& view);

}  // namespace moldau::cli
