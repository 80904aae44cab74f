#pragma once
// `moldau sandbox` runs ordinary brokers as its children. Its node commands are other processes: they ask the sandbox
// to signal a node, and then wait as clients until the cluster has reacted.

#include "../commands.h"

namespace moldau::cli {

/// Requires: the process has only one thread.
ExitCode sandbox_run(Environment& environment, const SandboxRun& asked, OutputFormat output);

ExitCode sandbox_control(Environment& environment, const SandboxControl& asked, const ConnectOptions& options);

/// Prints the failure, and returns its exit code.
inline ExitCode report_sandbox_failure(Environment& environment, const Failure& failure) {
    environment.terminal().write_error(fmt::format("moldau: {}\n", visible(failure.message)));
    return exit_code_of(failure.code);
}

}  // namespace moldau::cli
