#include "sandbox/contents.h"

#include <filesystem>

#include <fmt/ranges.h>

#include <moldau/cli/posix_environment.h>

#include "sandbox/settling.h"

namespace moldau::cli {
namespace {

ExitCode run_own_command(const std::vector<std::string>& words) {
    std::vector<const char*> arguments{"moldau"};
    for (const std::string& word : words) arguments.push_back(word.c_str());
    return run(static_cast<int>(arguments.size()), arguments.data(), *make_posix_environment());
}

}  // namespace

ExitCode secure_sandbox(const SandboxState& state) {
    const std::vector<std::string_view> hosts(state.nodes.size(), sandbox_host);
    return run_own_command(
        {"security", "init", state.directory + "/secure", "--hosts", fmt::to_string(fmt::join(hosts, ","))});
}

ExitCode fill_sandbox(const SandboxRun& asked, const SandboxState& state) {
    std::vector<std::vector<std::string>> commands;
    const std::string guest_file = state.client_file_of(sandbox_guest);
    if (std::error_code ignored; state.is_secure && !std::filesystem::exists(guest_file, ignored))
        commands.push_back({"user", "create", sandbox_guest, "--write-config", guest_file});
    if (!asked.applied_files.empty()) {
        std::vector<std::string>& apply = commands.emplace_back(std::vector<std::string>{"apply", "--execute"});
        for (const std::string& file : asked.applied_files) apply.push_back("--file=" + file);
    }
    Settling settling{.state = state, .timeout = std::chrono::seconds(60), .topics = asked.topics};
    // The coordinators' topics are created last. A node that knows them therefore knows the users and ACLs too.
    if (!commands.empty()) {
        settling.needs_coordinators = false;
        if (const ExitCode code = wait_until_settled(settling); code != ExitCode::ok) return code;
        for (const std::vector<std::string>& command : commands)
            if (const ExitCode code = run_own_command(command); code != ExitCode::ok) return code;
        settling.needs_coordinators = true;
    }
    return wait_until_settled(settling);
}

}  // namespace moldau::cli
