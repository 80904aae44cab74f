#pragma once

#include <optional>
#include <string>
#include <vector>

#include <moldau/posix/child_processes.h>

#include "sandbox/plans.h"
#include "sandbox/state.h"

namespace moldau::cli {

/// The processes of a sandbox's nodes. Keeps `state.nodes` current, and signals only its own children. Owned by the
/// sandbox, on its only thread.
///
/// | state    | kill, stop | pause    | resume   | start    | the process ends |
/// |----------|------------|----------|----------|----------|------------------|
/// | running  | stopping   | paused   | -        | -        | stopped          |
/// | paused   | stopping   | -        | running  | running  | stopped          |
/// | stopping | -          | rejected | rejected | rejected | stopped          |
/// | stopped  | -          | rejected | rejected | running  |                  |
class SandboxNodes {
 public:
    /// All that it refers to must outlive it. `ids`: from load_sandbox_ids().
    SandboxNodes(const SandboxRun& asked, SandboxState& state, posix::ChildProcesses& children,
                 std::vector<std::string> ids)
        : asked_(asked), state_(state), children_(children), ids_(std::move(ids)) {}

    /// Applies a verb of the table to the nodes, or to all if there are none. A rejection changes no node.
    Result<> control(const SandboxControl& request);

    struct Ended {
        int node;
        bool was_asked_to;
    };
    /// Returns `nullopt` if the process was no node.
    std::optional<Ended> on_child_ended(posix::ProcessId process);

    bool are_all_stopped() const;

 private:
    Result<> start(SandboxNode& node);
    Result<> change(SandboxNode& node, std::string_view verb);

    const SandboxRun& asked_;
    SandboxState& state_;
    posix::ChildProcesses& children_;
    const std::vector<std::string> ids_;
};

}  // namespace moldau::cli
