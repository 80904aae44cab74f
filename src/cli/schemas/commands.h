#pragma once
// The commands of `moldau schema`. They talk only to the registry, and need no broker.

#include "security/commands.h"

namespace moldau::cli {

ExitCode schema_command(Environment& environment, const ConnectOptions& connect, const ClientSecurity& security,
                        const SchemaCommand& asked);

}  // namespace moldau::cli
