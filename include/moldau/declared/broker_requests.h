#pragma once
// Sends the changes of `moldau apply` to the brokers, in batches. On the session's shard.

#include <moldau/client/session.h>
#include <moldau/declared/difference.h>

namespace moldau::declared {

/// Lets the brokers validate new topics, partitions, settings and quotas without a change. Returns each refusal, with
/// its place in the files.
runtime::Task<client::Outcome<std::vector<client::Failure>>> validate_changes(client::Session& session,
                                                                              const BrokerChanges& changes);

/// Stops after the first step that fails, and returns its refusals. Rights are removed last, because they may be the
/// caller's own.
runtime::Task<client::Outcome<std::vector<client::Failure>>> execute_changes(client::Session& session,
                                                                             const BrokerChanges& changes);

}  // namespace moldau::declared
