#pragma once
// Follows moves to their end, and reports their progress on standard error. On the command's shard.

#include <functional>
#include <string_view>

#include "../commands.h"
#include "moves/plan_text.h"

namespace moldau::cli {

/// Returns the progress without its rate.
using PollMoves = std::function<runtime::Task<Outcome<MoveProgress>>()>;

/// Completes once no move runs. After an interrupt or a failure, the message ends with `continuation`.
runtime::Task<Outcome<>> watch_moves(const Context& context, PollMoves poll_moves, std::string_view continuation);

}  // namespace moldau::cli
