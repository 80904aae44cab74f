#pragma once
// Reads lines as kafka-console-producer does. Pure.

#include <memory>

#include "kafka_tools/tool_properties.h"
#include "produce/lines.h"

namespace moldau::cli {

/// Like Kafka's, it ignores unknown properties.
Result<std::shared_ptr<const ToolLineReader>> make_line_reader(ToolProperties properties);

}  // namespace moldau::cli
