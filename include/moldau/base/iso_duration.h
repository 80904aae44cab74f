#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace moldau {

/// Parses a duration of ISO 8601 with days, hours, minutes and seconds, such as P7D or PT1H0.5S, in any case.
std::optional<std::int64_t> parse_iso_duration_ms(std::string_view text);

}  // namespace moldau
