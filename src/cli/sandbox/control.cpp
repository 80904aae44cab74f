// The node commands of `moldau sandbox`.

#include <algorithm>
#include <thread>

#include <fmt/ranges.h>

#include <moldau/posix/child_processes.h>
#include <moldau/posix/control_socket.h>
#include <moldau/posix/locked_directory.h>

#include "sandbox/addresses.h"
#include "sandbox/commands.h"
#include "sandbox/files.h"
#include "sandbox/protocol.h"
#include "sandbox/settling.h"

namespace moldau::cli {
namespace {

const SandboxControl status_request{.verb = "status", .nodes = {}};

Outcome<std::string> find_sandbox(Environment& environment) {
    if (std::string named = environment.variable(sandbox_variable).value_or(""); !named.empty()) return named;
    std::vector<std::string> running = posix::list_temporary_directories(sandbox_directory_prefix);
    std::erase_if(running, [](const std::string& directory) {
        const auto response = posix::ask_control_socket(directory, encode_sandbox_request(status_request));
        return !response && response.error().code == Errc::not_found;
    });
    if (running.size() == 1) return running.front();
    if (running.empty()) return failed(FailureKind::not_found, "no sandbox is running; 'moldau sandbox' starts one");
    return failed(FailureKind::invalid, fmt::format("several sandboxes are running; set {} to one of these:\n  {}",
                                                    sandbox_variable, fmt::join(running, "\n  ")));
}

class SandboxCaller {
 public:
    SandboxCaller(std::string directory, runtime::Duration timeout)
        : directory_(std::move(directory)), deadline_(posix::steady_time() + timeout) {}

    /// Repeats the request while the sandbox is starting or a node is stopping, and returns the state after that.
    Outcome<SandboxState> ask_when_quiet(SandboxControl request) const {
        while (true) {
            Outcome<SandboxState> state = ask(request);
            if (!state && !state.error().retriable) return state;
            const std::string obstacle = state ? find_obstacle(*state) : state.error().message;
            if (obstacle.empty()) return state;
            if (state) request = status_request;
            if (time_left() <= runtime::Duration::zero())
                return failed(FailureKind::timed_out, obstacle + "; raise --timeout to wait longer");
            std::this_thread::sleep_for(std::chrono::milliseconds(2));
        }
    }

    Outcome<SandboxState> ask(const SandboxControl& request) const {
        const Result<std::string> response = posix::ask_control_socket(directory_, encode_sandbox_request(request));
        if (!response && response.error().code == Errc::not_found)
            return failed(FailureKind::not_found, fmt::format("no sandbox is running in {}", directory_));
        if (!response) return failed(FailureKind::other, response.error().message);
        Result<SandboxState> state = decode_sandbox_response(*response);
        if (state) return std::move(*state);
        Failure failure = failure_of(state.error());
        failure.retriable = state.error().code == Errc::would_block;
        return std::unexpected(std::move(failure));
    }

    runtime::Duration time_left() const { return deadline_ - posix::steady_time(); }

 private:
    static std::string find_obstacle(const SandboxState& state) {
        if (!state.is_ready) return "the sandbox is starting";
        const auto node = std::ranges::find(state.nodes, SandboxNode::State::stopping, &SandboxNode::state);
        return node == state.nodes.end() ? "" : fmt::format("node {} is stopping", node->id);
    }

    const std::string directory_;
    const posix::SteadyTime deadline_;
};

bool have_same_states(const SandboxState& one, const SandboxState& other) {
    return std::ranges::equal(one.nodes, other.nodes, {}, &SandboxNode::state, &SandboxNode::state);
}

bool is_asked_for(const SandboxControl& asked, const SandboxNode& node) {
    return asked.nodes.empty() || std::ranges::count(asked.nodes, node.id) > 0;
}

Outcome<> check_started(const SandboxControl& asked, const SandboxState& state) {
    for (const SandboxNode& node : state.nodes)
        if (asked.verb == "start" && is_asked_for(asked, node) && node.state == SandboxNode::State::stopped)
            return failed(FailureKind::other, fmt::format("node {} has exited again. Its log ends with:\n{}", node.id,
                                                          trimmed(last_lines_of(state.file_of(node.id, ".log")))));
    return {};
}

std::string outcome_of_control(const SandboxControl& asked, const SandboxState& state) {
    std::string text;
    for (const SandboxNode& node : state.nodes)
        if (is_asked_for(asked, node)) text += fmt::format("Node {} is {}.\n", node.id, name_of(node.state));
    if (!state.has_quorum())
        text += "A majority of controllers is down, so the cluster elects no leaders until they return.\n";
    return text;
}

}  // namespace

ExitCode sandbox_control(Environment& environment, const SandboxControl& asked, const ConnectOptions& options) {
    const Outcome<std::string> directory = find_sandbox(environment);
    if (!directory) return report_failure(environment, directory.error());
    const SandboxCaller caller(*directory, options.timeout);
    Outcome<SandboxState> state = caller.ask_when_quiet(asked);
    if (!state) return report_failure(environment, state.error());
    const bool is_status = asked.verb == status_request.verb;
    // Another command or a crash may change a node meanwhile. The wait then begins again.
    for (bool must_wait = !is_status; must_wait && state->has_quorum();) {
        must_wait = false;
        const auto is_outdated = [&] {
            const Outcome<SandboxState> now = caller.ask(status_request);
            must_wait = !now || !have_same_states(*now, *state);
            return must_wait;
        };
        const ExitCode code =
            wait_until_settled({.state = *state, .timeout = options.timeout, .is_outdated = is_outdated});
        if (code != ExitCode::ok) return code;
        state = caller.ask_when_quiet(status_request);
        if (!state) return report_failure(environment, state.error());
        if (const Outcome<> started = check_started(asked, *state); !started)
            return report_failure(environment, started.error());
    }
    const std::string text = is_status || options.output == OutputFormat::json
                                 ? describe_sandbox(*state, options.output)
                                 : outcome_of_control(asked, *state);
    static_cast<void>(environment.terminal().write_output(bytes_of(text)));
    return ExitCode::ok;
}

}  // namespace moldau::cli
