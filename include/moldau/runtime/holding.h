#pragma once
// Lets a gate wait for a task that takes no hold of its own.

#include <utility>

#include <moldau/runtime/async.h>

namespace moldau::runtime {

/// Runs `task` and releases `hold` when it ends.
inline Task<void> run_holding(Task<void> task, [[maybe_unused]] Gate::Hold hold) {
    co_await std::move(task);
}

}  // namespace moldau::runtime
