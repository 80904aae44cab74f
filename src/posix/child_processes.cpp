#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <ranges>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

#include <fmt/format.h>

#include <moldau/base/number.h>
#include <moldau/posix/child_processes.h>
#include <moldau/posix/signals.h>

#include "system_error.h"

namespace moldau::posix {
namespace {

/// PR_SET_PDEATHSIG would report the end of the thread that started this process, which may be a short-lived one.
constexpr std::chrono::milliseconds parent_check_interval(200);

void report_from_child(const std::string& message) {
    const std::string line = fmt::format("moldau: {}\n", message);
    [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, line.data(), line.size());
}

Result<> detach_to_log(const std::string& path) {
    const Descriptor input(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    const Descriptor log(::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640));
    if (log.get() < 0 || ::setsid() < 0 || ::dup2(input.get(), STDIN_FILENO) < 0 ||
        ::dup2(log.get(), STDOUT_FILENO) < 0 || ::dup2(log.get(), STDERR_FILENO) < 0)
        return system_failure(errno, "write", path);
    return {};
}

void unblock_signals() {
    sigset_t none;
    ::sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
}

int run_as_child(ProcessId parent, const ChildOptions& options, const std::function<int()>& main) {
    const bool is_detached = !options.log_file.empty();
    // The parent may have ended before this call.
    if (::prctl(PR_SET_PDEATHSIG, is_detached ? SIGKILL : SIGTERM) != 0 || ::getppid() != parent) return EXIT_FAILURE;
    if (const Result<> detached = is_detached ? detach_to_log(options.log_file) : Result<>(); !detached) {
        report_from_child(detached.error().message);
        return EXIT_FAILURE;
    }
    for (const auto& [name, value] : options.variables)
        value.empty() ? ::unsetenv(name.c_str()) : ::setenv(name.c_str(), value.c_str(), 1);
    std::signal(SIGPIPE, SIG_DFL);
    unblock_signals();
    return main();
}

std::optional<ProcessEvent> reap_child() {
    int status = 0;
    const ProcessId child = ::waitpid(-1, &status, WNOHANG);
    if (child <= 0) return std::nullopt;
    return ProcessEvent{.kind = ProcessEvent::Kind::child_ended,
                        .child = child,
                        .number = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status)};
}

std::multimap<ProcessId, ProcessId> list_processes_by_parent() {
    std::multimap<ProcessId, ProcessId> processes;
    std::error_code error;
    for (std::filesystem::directory_iterator entry("/proc", error), end; entry != end; entry.increment(error)) {
        const auto process = parse_number<ProcessId>(entry->path().filename().string());
        if (!process) continue;
        std::ifstream status(entry->path() / "status");
        for (std::string line; std::getline(status, line);)
            if (line.starts_with("PPid:\t"))
                processes.emplace(parse_number<ProcessId>(line.substr(6)).value_or(0), *process);
    }
    return processes;
}

}  // namespace

Result<ChildProcesses> ChildProcesses::create() {
    sigset_t taken;
    ::sigemptyset(&taken);
    for (const int number : {SIGCHLD, SIGINT, SIGTERM, SIGQUIT}) ::sigaddset(&taken, number);
    if (!is_ignored(SIGHUP)) ::sigaddset(&taken, SIGHUP);
    // If the parent had SIGCHLD ignored, the system would discard the children's exit codes.
    std::signal(SIGCHLD, SIG_DFL);
    std::signal(SIGPIPE, SIG_IGN);
    ::sigprocmask(SIG_BLOCK, &taken, nullptr);
    Descriptor signals(::signalfd(-1, &taken, SFD_CLOEXEC | SFD_NONBLOCK));
    if (signals.get() < 0) return system_failure(errno, "wait for", "signals");
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    return ChildProcesses(std::move(signals), ::getppid());
}

Result<ProcessId> ChildProcesses::start(const ChildOptions& options, const std::function<int()>& main) const {
    const ProcessId parent = ::getpid();
    const ProcessId child = ::fork();
    if (child < 0) return system_failure(errno, "start", "a process");
    if (child == 0) ::_exit(run_as_child(parent, options, main));
    return child;
}

void ChildProcesses::send(ProcessId child, ChildSignal signal) {
    switch (signal) {
        case ChildSignal::terminate:
            ::kill(child, SIGTERM);
            // A paused child would not notice it.
            [[fallthrough]];
        case ChildSignal::resume:
            ::kill(child, SIGCONT);
            break;
        case ChildSignal::kill:
            ::kill(child, SIGKILL);
            break;
        case ChildSignal::pause:
            ::kill(child, SIGSTOP);
            break;
    }
}

void ChildProcesses::forward(ProcessId child, const ProcessEvent& signal) {
    if (!signal.is_from_terminal) ::kill(child, signal.number);
}

ProcessEvent ChildProcesses::wait(int watched, std::optional<SteadyTime> deadline) {
    using Kind = ProcessEvent::Kind;
    while (true) {
        if (const auto ended = reap_child()) return *ended;
        if (parent_ && ::getppid() != *parent_) {
            parent_.reset();
            return {.kind = Kind::parent_ended};
        }
        auto timeout = parent_check_interval;
        if (deadline) {
            const auto left = *deadline - std::chrono::steady_clock::now();
            timeout = std::min(timeout, std::chrono::ceil<std::chrono::milliseconds>(left));
            if (timeout.count() <= 0) return {.kind = Kind::timed_out};
        }
        pollfd sources[] = {{signals_.get(), POLLIN, 0}, {watched, POLLIN, 0}};
        ::poll(sources, std::size(sources), static_cast<int>(timeout.count()));
        signalfd_siginfo signal{};
        if (::read(signals_.get(), &signal, sizeof signal) == sizeof signal) {
            if (signal.ssi_signo == SIGCHLD) continue;
            if (signal.ssi_signo == SIGINT && signal.ssi_code == SI_KERNEL) saw_ctrl_c_ = true;
            // At a hangup, the terminal signals only the leader of its session, which may be this process.
            return {.kind = Kind::signal,
                    .number = static_cast<int>(signal.ssi_signo),
                    .is_from_terminal = signal.ssi_code == SI_KERNEL && signal.ssi_signo != SIGHUP};
        }
        if (sources[1].revents != 0) return {.kind = Kind::readable};
    }
}

void ChildProcesses::pass_on_interrupt(int exit_code) const {
    if (!saw_ctrl_c_ || exit_code != 128 + SIGINT) return;
    std::signal(SIGINT, SIG_DFL);
    unblock_signals();
    std::raise(SIGINT);
}

void terminate_descendants() {
    // All are listed first, because the children of a process that ends get another parent.
    const std::multimap<ProcessId, ProcessId> children = list_processes_by_parent();
    std::vector<ProcessId> found{::getpid()};
    for (std::size_t i = 0; i < found.size() && found.size() <= children.size(); ++i)
        for (auto [child, end] = children.equal_range(found[i]); child != end; ++child) found.push_back(child->second);
    for (const ProcessId descendant : found | std::views::drop(1)) ::kill(descendant, SIGTERM);
}

int execute_program(const std::vector<std::string>& words) {
    std::vector<char*> arguments;
    for (const std::string& word : words) arguments.push_back(const_cast<char*>(word.c_str()));
    arguments.push_back(nullptr);
    ::execvp(arguments.front(), arguments.data());
    const int error = errno;
    report_from_child(fmt::format("cannot run '{}': {}", words.front(), std::generic_category().message(error)));
    return error == ENOENT ? 127 : 126;
}

void skip_syncs() {
    sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 3, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_syncfs, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO),  // The error number 0 means success.
    };
    const sock_fprog filter{.len = std::size(steps), .filter = steps};
    if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0) ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter);
}

std::string own_program() {
    constexpr const char* link = "/proc/self/exe";
    std::error_code error;
    const std::filesystem::path path = std::filesystem::canonical(link, error);
    // The link still works after the file was replaced or deleted.
    return error ? link : path.string();
}

}  // namespace moldau::posix
