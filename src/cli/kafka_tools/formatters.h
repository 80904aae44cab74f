#pragma once
// The formatters of kafka-console-consumer. Pure.

#include <memory>
#include <string_view>

#include "consume/record_format.h"
#include "kafka_tools/tool_properties.h"

namespace moldau::cli {

/// `name`: the formatter's Java class; empty for the default. Like Kafka's, it ignores unknown properties.
Result<std::shared_ptr<const ToolFormatter>> make_formatter(std::string_view name, ToolProperties properties);

}  // namespace moldau::cli
