#pragma once
// Names the cluster before a command runs, and the lost quorum as soon as a broker notices it. On the command's shard.

#include <memory>

#include "../commands.h"

namespace moldau::cli {

class StandingWatch {
 public:
    explicit StandingWatch(const Context& context) : context_(context) {}

    /// Requires: the context's session is open.
    runtime::Task<void> start(const Command& command);
    /// After a failure it asks once more.
    runtime::Task<void> stop(ExitCode code);

 private:
    runtime::Task<void> watch(runtime::TimePoint end, runtime::Gate::Hold hold);
    void report_lost_quorum() const;

    const Context& context_;
    /// The command's own connection may be blocked by a request that waits for the controller.
    std::unique_ptr<Session> session_ = context_.session.another();
    bool is_stopping_ = false;
    bool has_ended_early_ = false;  ///< before the command, and without a finding
    runtime::Signal stopping_{context_.world.shard};
    runtime::Gate running_{context_.world.shard};
};

}  // namespace moldau::cli
