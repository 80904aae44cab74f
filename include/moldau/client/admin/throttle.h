#pragma once
// Limits the rate of moves, by the same settings as kafka-reassign-partitions. On the command's shard.

#include <moldau/client/admin/layout.h>
#include <moldau/client/session.h>

namespace moldau::client {

/// Requires: the session knows the brokers.
runtime::Task<Outcome<>> throttle_moves(Session& session, const Moves& moves, std::size_t bytes_per_second);

/// Removes the throttles of all topics without a running move, and then those of the brokers if no throttled topic is
/// left. A topic's throttle `*` is the operator's own and stays, unless the topic is among `ended`. Returns whether
/// there was anything to remove.
runtime::Task<Outcome<bool>> remove_throttles(Session& session, const Moves& ended);

/// Removes the throttles of all brokers and of these topics, also while moves run. Requires: the session knows the
/// brokers.
runtime::Task<Outcome<>> clear_throttles(Session& session, std::vector<std::string> topics);

}  // namespace moldau::client
