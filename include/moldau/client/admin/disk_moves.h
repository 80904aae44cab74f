#pragma once
// Reads the brokers' log directories, and moves replicas between them. On the command's shard.

#include <moldau/client/admin/disk_layout.h>
#include <moldau/client/session.h>

namespace moldau::client {

inline constexpr std::string_view disk_move_rate_key = "replica.alter.log.dirs.io.max.bytes.per.second";

/// Asks all running brokers. Requires: the session knows them.
runtime::Task<Outcome<Disks>> fetch_disks(Session& session);
/// Asks the bootstrap broker, which may be fenced.
runtime::Task<Outcome<std::vector<Disk>>> fetch_bootstrap_disks(Session& session);

/// Starts moves. For a replica that is in `directory` already, it cancels the move away from there.
runtime::Task<Outcome<>> move_to_disk(Session& session, NodeId broker, TopicPartitionSet names, std::string directory);

/// `nullopt` removes the broker's limit.
runtime::Task<Outcome<>> throttle_disk_moves(Session& session, NodeId broker,
                                             std::optional<std::int64_t> bytes_per_second);

}  // namespace moldau::client
