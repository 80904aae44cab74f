#pragma once

#include <string>

#include "../plans.h"
#include "sandbox/state.h"

namespace moldau::cli {

/// Returns the addresses of a sandbox and the states of its nodes: a few lines for people, or one line of JSON.
std::string describe_sandbox(const SandboxState& state, OutputFormat output);

}  // namespace moldau::cli
