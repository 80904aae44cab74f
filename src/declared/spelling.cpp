#include "spelling.h"

#include <algorithm>

#include <moldau/base/text.h>

namespace moldau::declared {

bool has_typographic_edge(std::string_view text) {
    return std::ranges::any_of(
        std::initializer_list<std::string_view>{"“", "”", "„", "‘", "’", "\u00a0", "\u200b"},
        [text](std::string_view mark) { return text.starts_with(mark) || text.ends_with(mark); });
}

std::optional<std::string> principal_meant_by(const std::string& text) {
    const std::size_t colon = text.find(':');
    if (colon == std::string::npos) return "User:" + text;
    if (colon + 1 == text.size() || text[colon + 1] == ' ' || text.front() == ' ') return std::nullopt;
    const std::string type = lower_case(text.substr(0, colon));
    if (type == "group") return "Group" + text.substr(colon);
    return type == "user" ? "User" + text.substr(colon) : text;
}

std::string user_meant_by(const std::string& text) {
    constexpr std::string_view type = "User:";
    return text.starts_with(type) ? text.substr(type.size()) : text;
}

}  // namespace moldau::declared
