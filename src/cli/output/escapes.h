#pragma once
// Keeps the names that clients have chosen from controlling a terminal. Pure.

#include <string>
#include <string_view>

namespace moldau::cli {

/// Returns the text with its control characters as escapes, except line feeds and tabs. JSON and YAML stay valid and
/// keep their meaning.
std::string without_controls(std::string_view text);

/// Returns the same, but also escapes line feeds and tabs.
std::string on_one_line(std::string_view text);

}  // namespace moldau::cli
