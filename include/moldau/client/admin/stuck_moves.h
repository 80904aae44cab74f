#pragma once
// Finds moves of partitions that make no progress. On the command's shard.

#include <map>

#include <moldau/client/session.h>
#include <moldau/client/topic_partition.h>

namespace moldau::client {

/// Partitions by the broker that should copy them.
using StuckMoves = std::map<NodeId, TopicPartitionSet>;

/// Returns the moves to brokers that do not run, or that copy nothing during `watch_time`. Progress counts per broker,
/// because throttled partitions take turns. Completes as soon as every running broker has made progress.
runtime::Task<Outcome<StuckMoves>> find_stuck_moves(Session& session, runtime::Duration watch_time);

}  // namespace moldau::client
