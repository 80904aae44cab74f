#pragma once
// Keeps a backup within its limit, so that one tenant's entries cannot stop the backups of all others. Pure.

#include <moldau/backup/format.h>
#include <moldau/declared/state.h>

namespace moldau::backup {

/// Removes the largest groups and records of schemas until they have made up for `excess_bytes`, and names them.
void leave_out_largest(Backup& backup, std::size_t excess_bytes);

/// Removes the settings of the groups with the largest ones until the rest has at most `max_bytes`, and names them.
void limit_group_settings(declared::ClusterState& state, std::size_t max_bytes, Backup& backup);

}  // namespace moldau::backup
