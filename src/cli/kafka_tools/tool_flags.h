#pragma once
// The command line of one of Apache Kafka's tools. A parser takes the flags that it knows, and the rest is reported.

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <moldau/base/result.h>

#include "../plans.h"

namespace moldau::cli {

using Words = std::vector<std::string>;
using FlagNames = std::initializer_list<std::string_view>;

class ToolFlags {
 public:
    /// Reads a word after a flag as its value.
    explicit ToolFlags(const Words& arguments);
    /// Reads all flags but `switches` with a value, and the other words as operands. One dash may stand for two.
    ToolFlags(const Words& arguments, FlagNames switches);

    /// Returns whether one of these flags is given and not taken yet.
    bool has(FlagNames names) const;
    /// Returns the values of all these flags in their order; an empty one for a flag without a value.
    Words take(FlagNames names);
    bool take_switch(std::string_view name) { return !take({name}).empty(); }
    /// Returns the value of a flag that may be given once. finish() reports a repeated one.
    std::optional<std::string> take_one(FlagNames names);
    /// Takes a flag with a whole number. Errc::invalid names the flag.
    Result<std::optional<std::int64_t>> take_number(std::string_view name);
    /// Takes a required flag that names a file or a pipe, and returns the content.
    Result<std::string> take_file(std::string_view name);
    Words take_operands() { return std::exchange(operands_, {}); }
    /// Takes the one action that is given, such as --create, and returns it without the dashes.
    Result<std::string> take_action(FlagNames actions);

    /// Makes a flag count as another one.
    void respell(std::string_view name, std::string_view to);

    /// Hands on flags with a value under another name.
    void rename(FlagNames names, std::string_view to);
    /// Hands on flags that `moldau` has too.
    void pass(FlagNames names);
    void add(std::string_view word) { words_.emplace_back(word); }
    void add(std::string_view flag, std::string_view value);

    /// Returns the command line of `moldau`: `command`, and the flags that were handed on.
    Result<Words> finish(Words command);
    /// Returns the plan for a command that has no command line in `moldau`.
    Result<Plan> finish_plan(Command command);
    /// Fails if a flag or an operand is left.
    Result<> check_all_taken() const;

 private:
    std::vector<std::pair<std::string, std::optional<std::string>>> flags_;
    Words operands_;
    Words words_;
    bool needs_values_ = false;  // the constructor has given each switch an empty one
    std::string mistake_;        // a missing value or a repeated flag
};

/// Removes the listeners' names from "PLAINTEXT://a:9092,PLAINTEXT://b:9092". Kafka's clients accept them.
std::string without_listener_names(std::string servers);

}  // namespace moldau::cli
