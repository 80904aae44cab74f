#pragma once
// Shows a plan, starts its moves and follows them to their end. All state is in the cluster, so a later command can
// continue where an interrupted one has ended. On the command's shard.

#include <moldau/client/admin/cluster_layout.h>

#include "../commands.h"

namespace moldau::cli {

/// Prints the plan. `effects`: lines about what else the command does.
void show_plan(const Context& context, const ClusterLayout& cluster, const Moves& planned, const MoveOptions& options,
               const std::string& effects = {});

/// Sets the throttle and starts the planned moves. If the options say so, it then calls finish_moves().
runtime::Task<Outcome<>> execute_moves(const Context& context, const ClusterLayout& cluster, const Moves& planned,
                                       const MoveOptions& options);

/// Shows the progress until the moves have ended, removes the throttle and elects the preferred leaders. Fails after an
/// interrupt, and if a move has ended elsewhere than planned.
runtime::Task<Outcome<>> finish_moves(const Context& context, const Moves& moves);

/// Prints a line of the result: to standard error if the output is JSON.
void print_result(const Context& context, const std::string& line);

}  // namespace moldau::cli
