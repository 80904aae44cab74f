#pragma once
// Parses a command line for a test, which expects a plan or a refusal.

#include <optional>
#include <sstream>
#include <string>
#include <variant>
#include <vector>

#include <gtest/gtest.h>

#include "arguments/arguments.h"

namespace moldau::cli::parsed_arguments {

using Parsed = std::variant<Plan, Finished>;

inline Parsed parse(const std::vector<std::string>& arguments, std::optional<std::string> bootstrap = std::nullopt) {
    return parse_arguments(arguments, [bootstrap](const std::string& name) {
        return name == "MOLDAU_BOOTSTRAP" ? bootstrap : std::nullopt;
    });
}

inline Parsed parse_words(const std::string& line) {
    std::istringstream stream(line);
    std::vector<std::string> arguments;
    for (std::string word; stream >> word;) arguments.push_back(word);
    return parse(arguments);
}

template <class T>
T plan_of(const std::string& line) {
    const Parsed parsed = parse_words(line);
    if (const auto* finished = std::get_if<Finished>(&parsed)) {
        ADD_FAILURE() << line << ": " << finished->error;
        return {};
    }
    const auto* command = std::get_if<T>(&std::get<Plan>(parsed).command);
    if (command == nullptr) {
        ADD_FAILURE() << line << ": another command";
        return {};
    }
    return *command;
}

inline std::string refusal_of(const std::string& line) {
    const Parsed parsed = parse_words(line);
    const auto* finished = std::get_if<Finished>(&parsed);
    if (finished == nullptr || finished->code != ExitCode::usage) {
        ADD_FAILURE() << line << " was not refused";
        return {};
    }
    return finished->error;
}

inline void expect_refusal(const std::string& line, const std::string& message) {
    const std::string refusal = refusal_of(line);
    EXPECT_EQ(refusal.substr(0, refusal.find('\n')), "moldau: " + message) << line;
}

inline std::string help_of(const std::string& line) {
    const Parsed parsed = parse_words(line);
    const auto* finished = std::get_if<Finished>(&parsed);
    return finished == nullptr || finished->code != ExitCode::ok ? "" : finished->output;
}

}  // namespace moldau::cli::parsed_arguments
