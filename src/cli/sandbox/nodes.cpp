#include "sandbox/nodes.h"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <moldau/cli/posix_environment.h>

#include "sandbox/files.h"
#include "storage/storage.h"

namespace moldau::cli {

Result<> SandboxNodes::control(const SandboxControl& request) {
    using enum SandboxNode::State;
    for (const int id : request.nodes)
        if (id < 1 || id > std::ssize(state_.nodes))
            return fail(Errc::not_found,
                        fmt::format("the sandbox has no node {}; the highest id is {}", id, state_.nodes.size()));
    std::vector<SandboxNode*> chosen;
    for (SandboxNode& node : state_.nodes)
        if (request.nodes.empty() ? request.verb != "resume" || node.state == paused
                                  : std::ranges::count(request.nodes, node.id) > 0)
            chosen.push_back(&node);
    const bool needs_process = request.verb == "pause" || request.verb == "resume";
    for (const SandboxNode* node : chosen) {
        if (needs_process && node->state == stopped)
            return fail(Errc::invalid,
                        fmt::format("node {0} is stopped; 'moldau sandbox start {0}' starts it", node->id));
        if ((needs_process || request.verb == "start") && node->state == stopping)
            return fail(Errc::would_block, fmt::format("node {} is stopping", node->id));
    }
    for (SandboxNode* node : chosen) MOLDAU_CHECK(change(*node, request.verb));
    return {};
}

Result<> SandboxNodes::change(SandboxNode& node, std::string_view verb) {
    using enum SandboxNode::State;
    using posix::ChildSignal;
    if (node.state == stopped) return verb == "start" ? start(node) : Result<>();
    const auto send = [&node](ChildSignal signal, SandboxNode::State next) {
        posix::ChildProcesses::send(node.process, signal);
        node.state = next;
    };
    if (verb == "kill") send(ChildSignal::kill, stopping);
    // A second SIGTERM would cut the orderly stop short.
    if (verb == "stop" && node.state != stopping) send(ChildSignal::terminate, stopping);
    if (verb == "pause") send(ChildSignal::pause, paused);
    if (verb == "resume" || verb == "start") send(ChildSignal::resume, running);
    return {};
}

Result<> SandboxNodes::start(SandboxNode& node) {
    const StorageFormat format = sandbox_format(asked_, state_, ids_, node.id);
    const auto format_and_run = [this, &format] {
        if (asked_.data_directory.empty()) posix::skip_syncs();
        const ExitCode formatted = run_command(*make_posix_environment(), format);
        if (formatted != ExitCode::ok) return static_cast<int>(formatted);
        return posix::execute_program({posix::own_program(), "broker", "--config", format.config});
    };
    MOLDAU_TRY(process, children_.start({.log_file = state_.file_of(node.id, ".log")}, format_and_run));
    node.process = process;
    node.state = SandboxNode::State::running;
    std::ofstream(state_.file_of(node.id, ".pid")) << process << '\n';
    return {};
}

std::optional<SandboxNodes::Ended> SandboxNodes::on_child_ended(posix::ProcessId process) {
    const auto node = std::ranges::find(state_.nodes, process, &SandboxNode::process);
    if (node == state_.nodes.end()) return std::nullopt;
    std::error_code ignored;
    std::filesystem::remove(state_.file_of(node->id, ".pid"), ignored);
    node->process = 0;
    return Ended{node->id, std::exchange(node->state, SandboxNode::State::stopped) == SandboxNode::State::stopping};
}

bool SandboxNodes::are_all_stopped() const {
    return std::ranges::all_of(state_.nodes, [](const SandboxNode& node) { return node.process == 0; });
}

}  // namespace moldau::cli
