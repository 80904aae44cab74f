#pragma once
// Where log lines go: to standard error, by spdlog.

#include <string_view>

#include <moldau/base/ids.h>
#include <moldau/base/log.h>

namespace moldau::app {

enum class LogFormat { text, json };

/// Call before any thread starts.
void set_up_logging(bool verbose, LogFormat format);

/// Prints `line` as it is on standard error, as far as that can be written: a broker does not end for want of a reader.
/// In a JSON log it becomes an entry of `level`, whatever the log's level is.
void tell(std::string_view line, log::Level level = log::Level::error);

/// Prints the phrases by which Testcontainers and scripts recognise a started Apache Kafka, if MOLDAU_KAFKA_START_LINE is
/// set. Like Kafka it uses standard output, unless the log is JSON. Requires: the node serves.
void announce_like_kafka(NodeId node);

}  // namespace moldau::app
