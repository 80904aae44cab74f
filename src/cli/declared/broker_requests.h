#pragma once
// Sends the changes of `moldau apply` to the brokers, in batches. On the command's shard.

#include <moldau/client/session.h>

#include "declared/difference.h"

namespace moldau::cli {

/// Lets the brokers validate new topics, partitions, settings and quotas without a change. Returns each refusal, with
/// its place in the files.
runtime::Task<Outcome<std::vector<Failure>>> validate_changes(Session& session, const BrokerChanges& changes);

/// Stops after the first step that fails, and returns its refusals. Rights are removed last, because they may be the
/// caller's own.
runtime::Task<Outcome<std::vector<Failure>>> execute_changes(Session& session, const BrokerChanges& changes);

}  // namespace moldau::cli
