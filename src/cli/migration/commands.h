#pragma once
// `moldau migrate`. Both commands only read.

#include "../commands.h"

namespace moldau::cli {

/// Reads the nodes' files and directories, and adds their obstacles to `asked`. Waits for the disk.
Outcome<> check_node_files(Environment& environment, MigrateCheck& asked);

CommandTask migrate_check(const Context& context, const MigrateCheck& asked);
CommandTask migrate_status(const Context& context, const MigrateStatus& asked);

}  // namespace moldau::cli
