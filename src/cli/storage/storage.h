#pragma once
// The commands on this machine's log directories. They wait for the disk, and need no shard's thread.

#include <moldau/cli/cli.h>

#include "plans.h"

namespace moldau::cli {

ExitCode run_command(Environment& environment, const StorageRandomUuid& asked);
ExitCode run_command(Environment& environment, const StorageInfo& asked);
ExitCode run_command(Environment& environment, const StorageTails& asked);
ExitCode run_command(Environment& environment, const StorageDeclare& asked);
ExitCode run_command(Environment& environment, const StorageCheck& asked);
ExitCode run_command(Environment& environment, const StorageRepair& asked);
ExitCode run_command(Environment& environment, const ContainerSetup& asked);
ExitCode run_command(Environment& environment, const StorageFormat& asked);

}  // namespace moldau::cli
