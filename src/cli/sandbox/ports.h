#pragma once

#include <string>
#include <vector>

#include <moldau/posix/transport.h>

#include "sandbox/plans.h"
#include "sandbox/state.h"

namespace moldau::cli {

struct SandboxPorts {
    std::vector<SandboxNode> nodes;
    /// A node that is down keeps its ports as long as these exist.
    std::vector<posix::ReservedPort> reserved;
    std::vector<std::string> warnings;
};

/// Errors: exists if a port that the user asked for is taken; io.
Result<SandboxPorts> reserve_sandbox_ports(const SandboxRun& asked);

}  // namespace moldau::cli
