#pragma once
// The directories that log.dirs, log.dir and metadata.log.dir name, as Kafka understands them: a path that does not
// begin with a slash is relative to where the process started, and nothing in it is expanded or unquoted. Pure.

#include <string>
#include <string_view>

namespace moldau::metadata {

/// Kafka's directory where neither log.dirs nor log.dir is set, and what to say of it.
inline constexpr std::string_view default_log_directory = "/tmp/kafka-logs";
inline constexpr std::string_view doubt_about_default_directory =
    "neither log.dirs nor log.dir is set: the data is in /tmp/kafka-logs, which many systems clear";

/// Puts `working_directory` before a relative path.
std::string absolute_path(std::string_view path, std::string_view working_directory);

/// Returns whether two paths differ only in their spelling, such as a trailing slash. Does not follow links.
bool is_same_directory(std::string_view one, std::string_view other);

/// Says why `path` may not be the directory that was meant, and which one it is. Empty when nothing speaks for that.
std::string doubt_about_path(std::string_view path, std::string_view working_directory);

}  // namespace moldau::metadata
