#pragma once
// Executes plans; apart from the parser so that tests reach it with a Connector of their own.

#include "commands.h"

namespace moldau::cli {

/// Opens a session and runs a command that talks to brokers. Requires: not a storage command. `plan`, `world` and
/// `connector` outlive the task.
runtime::Task<ExitCode> execute_online(const Plan& plan, OnlineWorld& world, Connector& connector,
                                       const ClientSecurity* security = nullptr);

}  // namespace moldau::cli
