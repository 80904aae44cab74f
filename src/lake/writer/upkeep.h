#pragma once
// Limits the metadata that our own commits leave in a table.

#include "table.h"

namespace moldau::lake {

/// Merges manifests and expires snapshots if that is due, each in a commit of its own. `manifests` is the number in
/// the current snapshot. A conflict is no error, because the next round tries again.
Result<> run_upkeep(Table& table, std::size_t manifests);

}  // namespace moldau::lake
