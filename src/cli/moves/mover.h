#pragma once
// Shows a plan, starts its moves and follows them to their end. All state is in the cluster, so a later command can
// continue where an interrupted one has ended. On the command's shard.

#include "commands/commands.h"
#include "moves/cluster_layout.h"

namespace moldau::cli {

/// Returns the planned moves together with the running ones.
Moves with_running(Moves planned, const Moves& running);

/// Prints the plan. `effects`: lines about what else the command does.
void show_plan(const Context& context, const ClusterLayout& cluster, const Moves& planned, const MoveOptions& options,
               const std::string& effects = {});

/// Sets the throttle and starts the planned moves. If the options say so, it then calls finish_moves().
runtime::Task<Outcome<>> execute_moves(const Context& context, const ClusterLayout& cluster, const Moves& planned,
                                       const MoveOptions& options);

/// Shows the progress until the moves have ended, removes the throttle and elects the preferred leaders. Fails after an
/// interrupt, and if a move has ended elsewhere than planned.
runtime::Task<Outcome<>> finish_moves(const Context& context, const Moves& moves);

/// Returns for each move the bytes that its new replicas still lack. Refreshes the session's brokers.
runtime::Task<Outcome<std::map<TopicPartition, std::int64_t>>> fetch_missing_bytes(Session& session,
                                                                                   const Moves& running);

/// Prints a line of the result: to standard error if the output is JSON.
void print_result(const Context& context, const std::string& line);

}  // namespace moldau::cli
