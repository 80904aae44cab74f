#pragma once
// Writes a state in Moldau's own format (docs/APPLY.md). Pure.

#include <moldau/declared/state.h>

namespace moldau::declared {

/// Equal states give equal texts. Users and hidden values are left out, because a cluster does not reveal secrets.
std::string write_state(const ClusterState& state);

}  // namespace moldau::declared
