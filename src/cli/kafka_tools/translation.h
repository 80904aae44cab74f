#pragma once
// Turns the command line of one of Apache Kafka's tools into that of `moldau`. It reads the files of properties that
// the command line names.

#include <functional>
#include <string_view>

#include "kafka_tools/tool_flags.h"

namespace moldau::cli {

struct Translation {
    Words words;
    /// Adds to the parsed plan what no flag of `moldau` expresses. May be empty.
    std::function<void(Plan&)> complete{};
};

/// Returns the lines of --help that list the tool's flags. Empty if translate_kafka_tool() does not know the tool.
std::string_view translated_tool_usage(std::string_view tool);

/// `tool`: such as "kafka-topics". Errc::invalid names the flag that is not supported.
Result<Translation> translate_kafka_tool(std::string_view tool, const Words& arguments);

Result<Translation> translate_producer(ToolFlags flags);
Result<Translation> translate_consumer(ToolFlags flags);

/// Ends a translation: `command`, and the flags that were handed on.
inline Result<Translation> translated(ToolFlags& flags, Words command, std::function<void(Plan&)> complete = {}) {
    MOLDAU_TRY(words, flags.finish(std::move(command)));
    return Translation{std::move(words), std::move(complete)};
}

}  // namespace moldau::cli
