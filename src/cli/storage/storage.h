#pragma once
// The commands on this machine's log directories. They wait for the disk, and need no shard's thread.

#include <moldau/cli/cli.h>

#include "plans.h"

namespace moldau::cli {

ExitCode storage_random_uuid(Environment& environment);
ExitCode storage_info(Environment& environment, const StorageInfo& asked);
ExitCode storage_tails(Environment& environment, const StorageTails& asked);
ExitCode storage_declare(Environment& environment, const StorageDeclare& asked);
ExitCode storage_check(Environment& environment, const StorageCheck& asked);
ExitCode storage_repair(Environment& environment, const StorageRepair& asked);
ExitCode container_setup(Environment& environment, const ContainerSetup& asked);
ExitCode storage_format(Environment& environment, const StorageFormat& asked);

}  // namespace moldau::cli
