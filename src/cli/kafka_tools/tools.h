#pragma once
// The tools whose work no command of `moldau` does. Each has a parser, and commands that run on the session's shard.

#include "../commands.h"
#include "kafka_tools/tool_flags.h"

namespace moldau::cli {

using ToolTask = runtime::Task<Outcome<>>;

Result<Plan> parse_acls_tool(const Words& arguments);
ToolTask run_tool(const Context& context, const AclsTool& asked);

Result<Plan> parse_quorum_tool(const Words& arguments);
ToolTask run_tool(const Context& context, const QuorumTool& asked);

Result<Plan> parse_offsets_tool(const Words& arguments);
ToolTask run_tool(const Context& context, const OffsetsTool& asked);

Result<Plan> parse_log_dirs_tool(const Words& arguments);
ToolTask run_tool(const Context& context, const LogDirsTool& asked);

Result<Plan> parse_reassign_tool(const Words& arguments);
ToolTask run_tool(const Context& context, const ReassignGenerate& asked);
ToolTask run_tool(const Context& context, const ReassignExecute& asked);
ToolTask run_tool(const Context& context, const ReassignVerify& asked);
ToolTask run_tool(const Context& context, const ReassignCancel& asked);
ToolTask run_tool(const Context& context, const ReassignList& asked);

/// Returns whether a command line of kafka-configs is about users, clients or addresses.
bool names_client_entity(const Words& arguments);
Result<Plan> parse_client_configs(const Words& arguments);
ToolTask run_tool(const Context& context, const ClientConfigsDescribe& asked);
ToolTask run_tool(const Context& context, const ClientConfigsAlter& asked);

// These need no open session.
Result<Plan> parse_metadata_shell(const Words& arguments);
ToolTask run_tool(const Context& context, const StoredBrokersTool& asked);
Result<Plan> parse_cub(const Words& arguments);
ToolTask run_tool(const Context& context, const AwaitBrokers& asked);
ToolTask run_tool(const Context& context, const AwaitRegistry& asked);
ToolTask run_tool(const Context& context, const AwaitZooKeeper& asked);

}  // namespace moldau::cli
