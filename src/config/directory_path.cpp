#include <filesystem>

#include <fmt/format.h>

#include <moldau/config/directory_path.h>

namespace moldau::metadata {

namespace {

std::string_view mistake_in(std::string_view path) {
    if (path.starts_with('~')) return "'~' is not expanded; write the whole path";
    if (path.contains('"') || path.starts_with('\'')) return "the quotes become part of the name; leave them out";
    if (path.contains(" #") || path.contains("\t#")) return "a comment needs a line of its own";
    if (path.starts_with('$') || path.starts_with('%')) return "shell variables are not expanded; write the whole path";
    if (!path.starts_with('/')) return "the path is relative to where the process starts; write the whole path";
    // As in the sample configurations of Apache Kafka.
    if (path.starts_with("/tmp/kraft-")) return "many systems clear /tmp";
    return {};
}

}  // namespace

std::string absolute_path(std::string_view path, std::string_view working_directory) {
    if (path.starts_with('/')) return std::string(path);
    return fmt::format("{}{}{}", working_directory, working_directory.ends_with('/') ? "" : "/", path);
}

bool is_same_directory(std::string_view one, std::string_view other) {
    const auto normal = [](std::string_view path) { return (std::filesystem::path(path) / "").lexically_normal(); };
    return normal(one) == normal(other);
}

std::string doubt_about_path(std::string_view path, std::string_view working_directory) {
    const std::string_view mistake = mistake_in(path);
    if (mistake.empty()) return {};
    return fmt::format("log directory {}: {}. The directory is now {}", path, mistake,
                       absolute_path(path, working_directory));
}

}  // namespace moldau::metadata
