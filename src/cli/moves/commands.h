#pragma once
// The commands that move replicas and leaders.

#include "../commands.h"

namespace moldau::cli {

using MoveTask = runtime::Task<Outcome<>>;

// partition_commands.cpp
MoveTask run_move_command(const Context& context, const PartitionMove& asked);
MoveTask run_move_command(const Context& context, const PartitionMoves& asked);
MoveTask run_move_command(const Context& context, const PartitionCancel& asked);
MoveTask run_move_command(const Context& context, const PartitionElect& asked);

// directory_moves.cpp
MoveTask run_move_command(const Context& context, const DirectoryMove& asked);

// balancer_commands.cpp
MoveTask run_move_command(const Context& context, BalancerVerb verb);

// drain.cpp
MoveTask run_move_command(const Context& context, const ClusterDrain& asked);

// planned_commands.cpp
MoveTask run_move_command(const Context& context, const ClusterBalance& asked);
MoveTask run_move_command(const Context& context, const ClusterDecommission& asked);
MoveTask run_move_command(const Context& context, const TopicReplication& asked);

}  // namespace moldau::cli
