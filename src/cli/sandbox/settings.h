#pragma once
// The server.properties of a sandbox's nodes. They are all that distinguishes these nodes from others. Pure.

#include <moldau/base/properties.h>

#include "sandbox/plans.h"
#include "sandbox/state.h"

namespace moldau::cli {

/// `secured`: the node's settings from `security init`, or none.
Properties sandbox_settings(const SandboxRun& asked, const SandboxState& state, const SandboxNode& node,
                            Properties secured);

/// Returns false if an override turns auto.leader.rebalance.enable off.
bool sandbox_rebalances_leaders(const SandboxRun& asked);

/// Rejects the overrides that would keep the sandbox from finding its nodes or their data.
Result<> check_sandbox_overrides(const SandboxRun& asked);

}  // namespace moldau::cli
