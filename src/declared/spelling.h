#pragma once
// How names in hand-written files are understood. The reader applies these rules, and the writer marks each name that
// they would reject or change as {exact: name}. Pure.

#include <optional>
#include <string>
#include <string_view>

namespace moldau::declared {

inline constexpr std::string_view exact_key = "exact";

/// Word processors and web pages put these marks in place of quotes and spaces.
bool has_typographic_edge(std::string_view text);

/// A name without a type is that of a user, and the case of a known type does not count. Returns `nullopt` if the text
/// is probably a mistake.
std::optional<std::string> principal_meant_by(const std::string& text);

/// Returns the name without the type of a principal.
std::string user_meant_by(const std::string& text);

}  // namespace moldau::declared
