#pragma once
// Children that never outlive this process, and the events for which their parent waits.

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/posix/descriptor.h>

namespace moldau::posix {

using ProcessId = int;
using SteadyTime = std::chrono::steady_clock::time_point;

/// Returns the time for deadlines in a process that runs no shard.
inline SteadyTime steady_time() {
    return std::chrono::steady_clock::now();
}

struct ChildOptions {
    /// If set, the child appends its output to this file, has no input, and gets no signal from the terminal. It is
    /// killed when this process ends. Otherwise it shares the terminal, and gets SIGTERM then.
    std::string log_file{};
    /// Changes of the environment. An empty value removes the variable.
    std::map<std::string, std::string> variables{};
};

enum class ChildSignal : std::uint8_t { terminate, kill, pause, resume };

struct ProcessEvent {
    enum class Kind : std::uint8_t { child_ended, signal, parent_ended, readable, timed_out };

    Kind kind = Kind::timed_out;
    ProcessId child = 0;
    /// The exit code of the child, as a shell reports it: 128 + n after signal n. Or the number of the signal.
    int number = 0;
    /// The terminal sent the signal, so the children that share the terminal have got it too.
    bool is_from_terminal = false;
};

/// Requires: the process has one thread, and only one of these. From its creation on, the signals that end a process
/// arrive as events, and it adopts the orphans of its children.
class ChildProcesses {
 public:
    static Result<ChildProcesses> create();

    /// Runs `main` in a copy of this process, which exits with its result.
    Result<ProcessId> start(const ChildOptions& options, const std::function<int()>& main) const;

    /// Requires for both: the end of `child` was not reported yet, so that no other process has its id.
    static void send(ProcessId child, ChildSignal signal);
    static void forward(ProcessId child, const ProcessEvent& signal);

    /// Returns the next event. The end of the parent is reported once. `watched`: a descriptor, or -1.
    ProcessEvent wait(int watched, std::optional<SteadyTime> deadline = std::nullopt);

    /// Ends this process by SIGINT if Ctrl-C was typed and `exit_code` stands for that. Only then does a shell end its
    /// loop too.
    void pass_on_interrupt(int exit_code) const;

 private:
    ChildProcesses(Descriptor signals, ProcessId parent) : signals_(std::move(signals)), parent_(parent) {}

    Descriptor signals_;
    std::optional<ProcessId> parent_;  ///< until its end is reported
    bool saw_ctrl_c_ = false;
};

/// Sends SIGTERM to all processes below this one.
void terminate_descendants();

/// Replaces this process by a program, which is searched in PATH. If that fails, it prints the cause and returns a
/// shell's exit code: 127 if the program does not exist, otherwise 126.
int execute_program(const std::vector<std::string>& words);

/// Lets all syncs of this process and of the programs that it executes succeed at once, without reaching the disk. Only
/// a crash of the machine then loses data. Does nothing on a system without seccomp.
void skip_syncs();

/// Returns the path of the running program.
std::string own_program();

}  // namespace moldau::posix
