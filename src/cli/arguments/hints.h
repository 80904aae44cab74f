#pragma once
// Leads from the words of other tools to ours. Pure.

#include <optional>
#include <string_view>

namespace moldau::cli {

/// `command`: such as "moldau topic". `word`: a command or an option that it does not have.
std::optional<std::string_view> find_hint(std::string_view command, std::string_view word);

}  // namespace moldau::cli
