#include <re2/re2.h>

#include <moldau/base/iso_duration.h>
#include <moldau/base/number.h>
#include <moldau/base/text.h>

namespace moldau {

std::optional<std::int64_t> parse_iso_duration_ms(std::string_view text) {
    static const RE2 syntax(R"(p(?:(\d{1,10})d)?(?:t(?:(\d{1,10})h)?(?:(\d{1,10})m)?(?:(\d{1,10})(?:\.(\d*))?s)?)?)");
    const std::string lower = lower_case(text);
    std::string days, hours, minutes, seconds, fraction;
    if (lower.ends_with('p') || lower.ends_with('t') ||
        !RE2::FullMatch(lower, syntax, &days, &hours, &minutes, &seconds, &fraction))
        return std::nullopt;
    const auto number = [](std::string_view digits) { return parse_number<std::int64_t>(digits).value_or(0); };
    return (((number(days) * 24 + number(hours)) * 60 + number(minutes)) * 60 + number(seconds)) * 1000 +
           number((fraction + "000").substr(0, 3));
}

}  // namespace moldau
