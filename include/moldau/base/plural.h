#pragma once
// Counts with their nouns, for messages.

#include <string>
#include <string_view>

#include <fmt/format.h>

namespace moldau {

/// Returns "1 topic" or "2 topics". `plural` replaces the noun with an s: counted(2, "topic has", "topics have").
template <class Count>
std::string counted(Count count, std::string_view singular, std::string_view plural = {}) {
    if (count == 1) return fmt::format("1 {}", singular);
    return plural.empty() ? fmt::format("{} {}s", count, singular) : fmt::format("{} {}", count, plural);
}

}  // namespace moldau
