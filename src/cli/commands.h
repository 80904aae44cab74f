#pragma once
// What the commands share. Each has a file that defines run_command() for its type of `Command`. Those that talk to
// brokers take a Context, and are coroutines over an open Session.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/cli/cli.h>
#include <moldau/client/failure.h>
#include <moldau/client/session.h>

#include "advice.h"
#include "plans.h"

namespace moldau::cli {

struct ClientSecurity;

/// What an online command works with. Outlives it.
struct Context {
    Session& session;
    OnlineWorld& world;
    OutputFormat output = OutputFormat::table;
    const ClientSecurity* security = nullptr;  ///< null: the connections have none
    const ConnectOptions* connect = nullptr;
    mutable bool has_reported_failure = false;
    mutable bool has_printed_after_failure = false;  ///< after the last one that was reported

    void print(std::string_view text) const {
        if (!text.empty()) has_printed_after_failure = has_reported_failure;
        // A reader that is gone has no use for what is left; of any other failure run() tells.
        (void)world.terminal.write_output(bytes_of(text));
    }
    /// Prints a file that a command reads again. Only a terminal gets its control characters as escapes.
    void print_file(std::string_view text) const {
        if (world.terminal.output_is_terminal()) return print(text);
        (void)world.terminal.write_data(bytes_of(text));
    }
    template <class... Args>
    void note(fmt::format_string<Args...> format, Args&&... args) const {
        world.terminal.write_error(visible(fmt::format(format, std::forward<Args>(args)...)) + "\n");
    }
    /// Tells of a failure on standard error; returns its exit code.
    ExitCode report(const Failure& failure) const {
        note("moldau: {}", failure.message);
        has_reported_failure = true;
        has_printed_after_failure = false;
        return exit_code_of(failure.code);
    }
    /// Returns the code of a command, after reporting its failure if it has one.
    ExitCode exit_code(const Outcome<ExitCode>& outcome) const { return outcome ? *outcome : report(outcome.error()); }
    /// Tells of what goes on by itself.
    std::function<void(const std::string&)> notices() const {
        return [this](const std::string& notice) { note("moldau: {}", notice); };
    }
    bool json() const { return output == OutputFormat::json; }
    bool is_kafka_tool() const { return output == OutputFormat::kafka; }
};

/// The caller reports a failure that ends the command. A command that goes on after one reports it itself.
using CommandTask = runtime::Task<Outcome<ExitCode>>;

/// A sequence of numbers, or of ids, with commas between.
template <class Range>
std::string joined(const Range& range) {
    return fmt::format("{}", fmt::join(range, ","));
}

}  // namespace moldau::cli
