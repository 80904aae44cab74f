#pragma once
// Shows the files of a log. Waits for the disk, and needs no broker.

#include <moldau/cli/cli.h>

#include "plans.h"

namespace moldau::cli {

ExitCode run_command(Environment& environment, const LogDump& asked);

}  // namespace moldau::cli
