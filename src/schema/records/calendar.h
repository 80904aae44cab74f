#pragma once
// Dates and times between numbers and the text of RFC 3339, for the years 0 to 9999. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace moldau::schema {

/// A time since 1970 or since midnight.
struct Instant {
    std::int64_t seconds = 0;
    std::int64_t nanos = 0;  ///< 0 to 999,999,999

    static Instant from_ticks(std::int64_t ticks, std::int64_t ticks_per_second);
    /// Whether the year is 0 to 9999, and `nanos` is in its range.
    bool is_valid() const;
    /// Returns `nullopt` if the ticks are too coarse for it, or too many.
    std::optional<std::int64_t> ticks(std::int64_t ticks_per_second) const;
};

enum class TimeForm {
    date,       ///< 2026-01-31
    time,       ///< 10:20:30.123
    local,      ///< 2026-01-31T10:20:30.123
    universal,  ///< 2026-01-31T10:20:30.123Z
};

/// One of Avro's logical types for dates and times.
struct TimeType {
    TimeForm form;
    std::int64_t ticks_per_second;  ///< unused for a date, which counts days
};

inline constexpr std::int64_t seconds_per_day = 86'400;
inline constexpr std::int64_t nanos_per_second = 1'000'000'000;

/// Returns `nullopt` outside of the range of the form.
std::optional<std::string> time_text(Instant instant, TimeForm form);
/// Also accepts a space for the T. A universal time needs Z or an offset such as +01:00, +0100 or +01.
std::optional<Instant> parse_time(std::string_view text, TimeForm form);
/// Returns a sample for messages.
std::string_view time_example(TimeForm form);

/// Returns "" for 0, else a point and 3, 6 or 9 digits.
std::string fraction_text(std::int64_t nanos);

}  // namespace moldau::schema
