#pragma once
// The steps of a sandbox's start that are ordinary commands. They start threads, so each runs in a child process.

#include <moldau/cli/exit_code.h>

#include "sandbox/plans.h"
#include "sandbox/state.h"

namespace moldau::cli {

/// Creates `secure/` by `security init`.
ExitCode secure_sandbox(const SandboxState& state);

/// Creates the topics and users, applies the files, and waits until the sandbox is ready. Requires: the process has
/// the sandbox's variables.
ExitCode fill_sandbox(const SandboxRun& asked, const SandboxState& state);

}  // namespace moldau::cli
