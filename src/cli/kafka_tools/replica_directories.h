#pragma once
// The part of kafka-reassign-partitions that is about the log directories of replicas. On the command's shard.

#include "kafka_tools/tools.h"

namespace moldau::cli {

struct DirectoryState {
    std::string current;  ///< empty if the broker lacks the replica
    std::string future;   ///< empty unless the replica moves to another directory
};
using DirectoryStates = std::map<BrokerReplica, DirectoryState>;

/// Returns a state for each of the replicas; an empty one if its broker does not run. Requires: the session knows the
/// brokers.
runtime::Task<Outcome<DirectoryStates>> fetch_directory_states(Session& session, std::vector<BrokerReplica> replicas);
/// The same for the replicas that have a target.
runtime::Task<Outcome<DirectoryStates>> fetch_directory_states(Session& session, const ReplicaDirectories& targets);

/// Starts the moves and prints a line for each. Waits up to `timeout` for replicas that are new on their brokers.
ToolTask start_tool_directory_moves(const Context& context, ReplicaDirectories targets, runtime::Duration timeout);

/// Returns the line of --verify for a replica, without its end.
std::string directory_status_text(const BrokerReplica& replica, const DirectoryState& state, const std::string& target);

}  // namespace moldau::cli
