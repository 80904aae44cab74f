#pragma once
// `moldau sandbox` runs ordinary brokers as its children. Its node commands are other processes: they ask the sandbox
// to signal a node, and then wait as clients until the cluster has reacted.

#include "../commands.h"
#include "report.h"

namespace moldau::cli {

/// Requires: the process has only one thread.
ExitCode sandbox_run(Environment& environment, const SandboxRun& asked, OutputFormat output);

ExitCode sandbox_control(Environment& environment, const SandboxControl& asked, const ConnectOptions& options);

}  // namespace moldau::cli
