#pragma once
// Runs `moldau` under the name of one of Apache Kafka's tools, or of Confluent's cub.

#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "../commands.h"
#include "arguments/arguments.h"

namespace moldau::cli {

/// Returns whether the program was called by the name of a tool, also of one that it does not stand in for.
bool is_tool_name(std::string_view name);

/// `tool`: such as "kafka-topics", with or without ".sh". An error names the flag that is not supported, and has the
/// tool's own exit code. Reads the files that the command line names.
std::variant<Plan, Finished> parse_tool_arguments(std::string_view tool, const std::vector<std::string>& arguments,
                                                  const Variables& variables);

}  // namespace moldau::cli
