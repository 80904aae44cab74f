#pragma once
// Changes the case of a principal's name as Java does, because ACLs from Kafka have that spelling.

#include <optional>
#include <string>
#include <string_view>

namespace moldau::security {

enum class LetterCase { lower, upper };

/// Returns `nullopt` for a name beyond ASCII if it is not UTF-8, or if the system lacks the locale C.UTF-8.
std::optional<std::string> with_letter_case(std::string_view name, LetterCase wanted);

}  // namespace moldau::security
