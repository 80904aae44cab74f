#pragma once
// The texts that kafka-console-consumer prints with the deserializers of Kafka's own jars. Pure.

#include <functional>
#include <string>

#include <moldau/base/bytes.h>

#include "kafka_tools/tool_properties.h"

namespace moldau::cli {

/// Errc::invalid if the bytes are not of its type.
using Deserializer = std::function<Result<std::string>(ByteView bytes)>;

/// Takes the property `key`, such as "value.deserializer", and its settings. Null if it is not set.
Result<Deserializer> take_deserializer(ToolProperties& properties, const std::string& key);

}  // namespace moldau::cli
