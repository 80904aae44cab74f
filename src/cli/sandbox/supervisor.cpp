// `moldau sandbox`: one thread that starts children and waits for events. It never calls its cluster itself, so it
// reacts to a signal or to the end of its parent at any time.

#include <filesystem>

#include <moldau/posix/child_processes.h>
#include <moldau/posix/control_socket.h>
#include <moldau/posix/locked_directory.h>
#include <moldau/posix/signals.h>

#include "sandbox/addresses.h"
#include "sandbox/commands.h"
#include "sandbox/contents.h"
#include "sandbox/files.h"
#include "sandbox/nodes.h"
#include "sandbox/ports.h"
#include "sandbox/protocol.h"
#include "sandbox/settings.h"

namespace moldau::cli {
namespace {

using posix::ChildProcesses;
using posix::ProcessEvent;

/// Owns all children. When run() returns, each of them has ended.
class Supervisor {
 public:
    Supervisor(Environment& environment, const SandboxRun& asked, OutputFormat output, ChildProcesses& children,
               posix::ControlSocket socket, SandboxState state, std::vector<std::string> ids)
        : terminal_(environment.terminal()),
          path_(environment.variable("PATH").value_or("")),
          asked_(asked),
          output_(output),
          children_(children),
          socket_(std::move(socket)),
          state_(std::move(state)),
          nodes_(asked, state_, children, std::move(ids)) {}

    /// Returns the exit code.
    Result<int> run() {
        const Result<> served = serve();
        end_children();
        if (!served) return std::unexpected(served.error());
        return *exit_code_;
    }

 private:
    Result<> serve() {
        if (std::error_code ignored; state_.is_secure && !std::filesystem::exists(state_.security_file(""), ignored))
            MOLDAU_CHECK(run_step([this] { return secure_sandbox(state_); }));
        if (exit_code_) return {};
        MOLDAU_TRY(warnings, write_sandbox_settings(asked_, state_));
        for (const std::string& warning : warnings) report(warning);
        MOLDAU_CHECK(nodes_.control({.verb = "start", .nodes = {}}));
        MOLDAU_CHECK(run_step([this] { return fill_sandbox(asked_, state_); }));
        if (exit_code_) return {};
        state_.is_ready = true;
        MOLDAU_CHECK(announce());
        if (!asked_.command.empty()) {
            auto variables = state_.variables();
            // After `uvx moldau`, or from a venv that is not activated, the command would not find this program.
            if (!path_.empty())
                variables["PATH"] = path_ + ":" + std::filesystem::path(posix::own_program()).parent_path().string();
            MOLDAU_TRY(process, children_.start({.variables = std::move(variables)},
                                                [this] { return posix::execute_program(asked_.command); }));
            command_ = process;
        }
        while (!exit_code_) handle(children_.wait(socket_.descriptor()));
        return {};
    }

    std::string step_log() const { return state_.control_directory + "/start.log"; }

    /// Runs a step of the start in a child, until that ends or the sandbox must end.
    Result<> run_step(const std::function<ExitCode()>& step) {
        std::error_code ignored;
        std::filesystem::remove(step_log(), ignored);
        MOLDAU_TRY(process, children_.start({.log_file = step_log(), .variables = state_.variables()},
                                            [&step] { return static_cast<int>(step()); }));
        step_ = process;
        while (step_ && !exit_code_) handle(children_.wait(socket_.descriptor()));
        return {};
    }

    Result<> announce() {
        const bool has_command = !asked_.command.empty();
        std::string text = describe_sandbox(state_, output_);
        if (has_command && output_ != OutputFormat::json) return {};
        if (output_ != OutputFormat::json) text += "Ctrl-C stops the cluster.\n";
        // This fails if the parent has ended even before this process could note its id.
        return terminal_.write_output(bytes_of(text));
    }

    void handle(const ProcessEvent& event) {
        switch (event.kind) {
            case ProcessEvent::Kind::child_ended:
                return on_child_ended(event.child, event.number);
            case ProcessEvent::Kind::signal:
                is_cancelled_ = true;
                if (command_) return ChildProcesses::forward(*command_, event);
                return end_with(state_.is_ready ? 0 : 128 + event.number);
            case ProcessEvent::Kind::parent_ended:
                // A cluster on fixed ports may run in the background.
                if (asked_.has_fixed_ports) return;
                report("the sandbox ends, because the process that started it has ended");
                is_cancelled_ = true;
                return end_with(static_cast<int>(ExitCode::failed));
            case ProcessEvent::Kind::readable:
                return socket_.serve([this](std::string_view request) { return respond(request); });
            case ProcessEvent::Kind::timed_out:
                return;
        }
    }

    void on_child_ended(posix::ProcessId process, int code) {
        if (process == command_) {
            command_.reset();
            return end_with(code);
        }
        if (process == step_) {
            step_.reset();
            if (code == 0 || exit_code_) return;
            terminal_.write_error(last_lines_of(step_log()));
            return end_with(code);
        }
        const auto ended = nodes_.on_child_ended(process);
        if (!ended || ended->was_asked_to || exit_code_) return;
        const std::string lines = last_lines_of(state_.file_of(ended->node, ".log"));
        if (state_.is_ready)
            return report(
                fmt::format("node {0} has ended with code {1}; 'moldau sandbox start {0}' starts it again. "
                            "Its log ends with:\n{2}",
                            ended->node, code, lines));
        report(fmt::format("node {} did not start. Its log ends with:\n{}", ended->node, lines));
        end_with(code == static_cast<int>(ExitCode::usage) ? code : static_cast<int>(ExitCode::failed));
    }

    std::string respond(std::string_view text) {
        const SandboxControl request = decode_sandbox_request(text);
        if (request.verb == "status") return encode_sandbox_response({}, state_);
        if (!state_.is_ready)
            return encode_sandbox_response(fail(Errc::would_block, "the sandbox is starting"), state_);
        return encode_sandbox_response(nodes_.control(request), state_);
    }

    void end_with(int code) { exit_code_ = exit_code_.value_or(code); }

    void report(std::string_view message) {
        terminal_.write_error(fmt::format("moldau: {}\n", visible(trimmed(message))));
    }

    /// The command ends before the nodes, because it may still need them.
    void end_children() {
        end_with(static_cast<int>(ExitCode::failed));
        if (step_) ChildProcesses::send(*step_, posix::ChildSignal::kill);
        if (command_) ChildProcesses::send(*command_, posix::ChildSignal::terminate);
        wait_or_give_up(std::chrono::seconds(5), [this] { return !command_; });
        if (command_) ChildProcesses::send(*command_, posix::ChildSignal::kill);
        // An orderly stop spares the next start the check of the logs.
        if (!asked_.data_directory.empty()) {
            static_cast<void>(nodes_.control({.verb = "stop", .nodes = {}}));
            wait_or_give_up(std::chrono::seconds(20), [this] { return nodes_.are_all_stopped(); });
        }
        static_cast<void>(nodes_.control({.verb = "kill", .nodes = {}}));
        while (step_ || command_ || !nodes_.are_all_stopped())
            if (const ProcessEvent event = children_.wait(-1); event.kind == ProcessEvent::Kind::child_ended)
                handle(event);
        // A shell or npm does not pass the signal on to the tests that it has started.
        if (is_cancelled_) posix::terminate_descendants();
    }

    /// A further signal ends the wait too, unless it only repeats the first one.
    void wait_or_give_up(std::chrono::seconds timeout, const std::function<bool()>& is_over) {
        const auto began = posix::steady_time();
        while (!is_over()) {
            const ProcessEvent event = children_.wait(-1, began + timeout);
            const bool insists =
                event.kind == ProcessEvent::Kind::signal && posix::steady_time() > began + posix::same_end_time;
            if (insists || event.kind == ProcessEvent::Kind::timed_out) return;
            if (event.kind == ProcessEvent::Kind::child_ended) handle(event);
        }
    }

    Terminal& terminal_;
    const std::string path_;
    const SandboxRun& asked_;
    const OutputFormat output_;
    ChildProcesses& children_;
    posix::ControlSocket socket_;
    SandboxState state_;
    SandboxNodes nodes_;
    std::optional<posix::ProcessId> step_;     ///< while a step of the start runs
    std::optional<posix::ProcessId> command_;  ///< while the user's command runs
    std::optional<int> exit_code_;             ///< set once the sandbox must end
    bool is_cancelled_ = false;                ///< by a signal, or by the end of the parent
};

Result<std::optional<posix::LockedDirectory>> lock_data_directory(const SandboxRun& asked) {
    if (asked.data_directory.empty()) return std::nullopt;
    auto locked = posix::LockedDirectory::lock(asked.data_directory);
    if (locked) return std::move(*locked);
    if (locked.error().code != Errc::would_block) return std::unexpected(std::move(locked).error());
    return fail(Errc::exists, fmt::format("another sandbox runs in {}; stop it first", asked.data_directory));
}

Result<int> supervise(Environment& environment, const SandboxRun& asked, OutputFormat output, ChildProcesses& children,
                      const std::string& control_directory) {
    MOLDAU_CHECK(check_sandbox_overrides(asked));
    // Before any file changes, because the cluster of this directory may be running.
    MOLDAU_TRY(ports, reserve_sandbox_ports(asked));
    MOLDAU_TRY(kept, lock_data_directory(asked));
    SandboxState state{.control_directory = control_directory,
                       .directory = kept ? kept->path() : control_directory,
                       .cluster_id = {},
                       .is_secure = asked.is_secure,
                       .rebalances_leaders = sandbox_rebalances_leaders(asked),
                       .nodes = ports.nodes};
    MOLDAU_CHECK(check_sandbox_directory(asked, state));
    posix::remove_abandoned_directories(sandbox_directory_prefix);
    for (const std::string& warning : ports.warnings) environment.terminal().write_error(warning + "\n");
    MOLDAU_TRY(ids, load_sandbox_ids(environment, asked, state));
    state.cluster_id = ids.front();
    MOLDAU_TRY(socket, posix::ControlSocket::listen(control_directory));
    return Supervisor(environment, asked, output, children, std::move(socket), std::move(state), std::move(ids)).run();
}

Result<int> supervise_in_temporary_directory(Environment& environment, const SandboxRun& asked, OutputFormat output) {
    MOLDAU_TRY(children, ChildProcesses::create());
    auto temporary = posix::LockedDirectory::create_temporary(sandbox_directory_prefix);
    if (!temporary) return fail(Errc::io, temporary.error().message + "; set TMPDIR to use another directory");
    Result<int> code = supervise(environment, asked, output, children, temporary->path());
    std::error_code ignored;  // The next sandbox tries again.
    std::filesystem::remove_all(temporary->path(), ignored);
    if (code) children.pass_on_interrupt(*code);
    return code;
}

}  // namespace

ExitCode sandbox_run(Environment& environment, const SandboxRun& asked, OutputFormat output) {
    const Result<int> code = supervise_in_temporary_directory(environment, asked, output);
    if (code) return static_cast<ExitCode>(*code);
    const FailureKind kind = code.error().code == Errc::invalid ? FailureKind::invalid : FailureKind::other;
    return report_failure(environment, {kind, code.error().message});
}

}  // namespace moldau::cli
