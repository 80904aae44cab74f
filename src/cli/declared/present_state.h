#pragma once
// Reads the state of the brokers. On the command's shard.

#include "commands.h"
#include "declared/state.h"

namespace moldau::cli {

/// Reads everything except users and schemas. A cluster without an authorizer has no section of ACLs.
runtime::Task<Outcome<ClusterState>> fetch_whole_state(Session& session);

/// Reads the sections that `declared` has, except schemas. Topics that it lacks come without settings. Passwords are
/// compared by a login.
runtime::Task<Outcome<ClusterState>> fetch_declared_sections(const Context& context, const ClusterState& declared);

}  // namespace moldau::cli
