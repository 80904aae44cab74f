#pragma once
// Turns the command line of one of Apache Kafka's tools into that of `moldau`. Pure.

#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>

namespace moldau::cli {

/// `tool`: such as "kafka-topics". Errc::invalid names the flag that is not supported.
Result<std::vector<std::string>> translate_kafka_tool(std::string_view tool, const std::vector<std::string>& arguments);

}  // namespace moldau::cli
