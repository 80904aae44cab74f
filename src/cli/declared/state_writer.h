#pragma once
// Writes a state in Moldau's own format (docs/APPLY.md). Pure.

#include "declared/state.h"

namespace moldau::cli {

/// Equal states give equal texts. Users and hidden values are left out, because a cluster does not reveal secrets.
std::string write_state(const ClusterState& state);

}  // namespace moldau::cli
