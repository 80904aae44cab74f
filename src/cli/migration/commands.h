#pragma once
// `moldau migrate`. Both commands only read.

#include "../commands.h"

namespace moldau::cli {

/// Reads the nodes' files and directories, and adds their obstacles to `asked`. Waits for the disk.
Outcome<> check_node_files(Environment& environment, MigrateCheck& asked);

}  // namespace moldau::cli
