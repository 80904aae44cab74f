#pragma once
// `moldau remote`: the commands for a store of tiered segments (docs/operating/tiering.md).

#include "../commands.h"

namespace moldau::cli {

/// Sets `asked.store` from the node's properties.
Outcome<> open_remote_store(Environment& environment, RemoteCommand& asked);

/// These three need no brokers.
ExitCode remote_check(Environment& environment, const RemoteCommand& asked, OutputFormat output);
ExitCode remote_list(Environment& environment, const RemoteCommand& asked, OutputFormat output);
ExitCode remote_verify(Environment& environment, const RemoteCommand& asked, OutputFormat output);

CommandTask remote_forget(const Context& context, const RemoteCommand& asked);
CommandTask remote_new_generation(const Context& context, const RemoteCommand& asked);
CommandTask remote_orphans(const Context& context, const RemoteCommand& asked);
CommandTask remote_restore(const Context& context, const RemoteCommand& asked);

}  // namespace moldau::cli
