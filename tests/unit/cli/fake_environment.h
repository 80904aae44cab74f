#pragma once
// The environment of commands that work offline: a disk in memory, a terminal that keeps what is written.

#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "commands_fixture.h"

namespace moldau::cli {

class FakeEnvironment final : public Environment {
 public:
    std::optional<std::string> variable(const std::string&) override { return std::nullopt; }
    std::map<std::string, std::string> variables() override { return {}; }
    FakeTerminal& terminal() override { return terminal_; }
    runtime::Random& random() override { return random_; }
    runtime::Clock& clock() override { return clock_; }
    runtime::MemoryDisk& disk() override { return disk_; }
    ExitCode run_online(std::function<runtime::Task<ExitCode>(OnlineWorld&)>) override { return ExitCode::failed; }

    /// Once `config` is in /etc/c.
    ExitCode execute(const std::string& config, std::vector<const char*> words) {
        EXPECT_TRUE(disk_.create_directories("/etc"));
        EXPECT_TRUE(runtime::write_atomically(disk_, "/etc/c", bytes_of(config)));
        words.insert(words.begin(), "moldau");
        return cli::run(static_cast<int>(words.size()), words.data(), *this);
    }

 private:
    FakeTerminal terminal_;
    runtime::ManualRandom random_;
    runtime::ManualClock clock_;
    runtime::MemoryDisk disk_;
};

}  // namespace moldau::cli
