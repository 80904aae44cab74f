#include "records/calendar.h"

#include <re2/re2.h>

#include <moldau/base/number.h>

namespace moldau::schema {
namespace {

/// Divides with a remainder that is never negative.
std::pair<std::int64_t, std::int64_t> floor_divide(std::int64_t number, std::int64_t divisor) {
    const std::int64_t remainder = number % divisor;
    return remainder < 0 ? std::pair(number / divisor - 1, remainder + divisor)
                         : std::pair(number / divisor, remainder);
}

}  // namespace

Instant Instant::from_ticks(std::int64_t ticks, std::int64_t ticks_per_second) {
    const auto [seconds, rest] = floor_divide(ticks, ticks_per_second);
    return {seconds, rest * (nanos_per_second / ticks_per_second)};
}

bool Instant::is_valid() const {
    constexpr std::int64_t first_day = -719'528;  // 0000-01-01
    constexpr std::int64_t last_day = 2'932'896;  // 9999-12-31
    const std::int64_t day = floor_divide(seconds, seconds_per_day).first;
    return day >= first_day && day <= last_day && nanos >= 0 && nanos < nanos_per_second;
}

std::optional<std::int64_t> Instant::ticks(std::int64_t ticks_per_second) const {
    const std::int64_t tick_nanos = nanos_per_second / ticks_per_second;
    const __int128 count = __int128{seconds} * ticks_per_second + nanos / tick_nanos;
    if (nanos % tick_nanos != 0 || count != static_cast<std::int64_t>(count)) return std::nullopt;
    return static_cast<std::int64_t>(count);
}

std::string fraction_text(std::int64_t nanos) {
    if (nanos == 0) return "";
    std::string text = fmt::format(".{:09}", nanos);
    while (text.ends_with("000")) text.resize(text.size() - 3);
    return text;
}

std::optional<std::string> time_text(Instant instant, TimeForm form) {
    const auto [day, second] = floor_divide(instant.seconds, seconds_per_day);
    if (!instant.is_valid() || (form == TimeForm::time && day != 0)) return std::nullopt;
    std::string text;
    if (form != TimeForm::time) {
        const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(day))};
        text = fmt::format("{:04}-{:02}-{:02}", int(date.year()), unsigned(date.month()), unsigned(date.day()));
        if (form == TimeForm::date) return text;
        text += 'T';
    }
    return fmt::format("{}{:02}:{:02}:{:02}{}{}", text, second / 3600, second / 60 % 60, second % 60,
                       fraction_text(instant.nanos), form == TimeForm::universal ? "Z" : "");
}

std::optional<Instant> parse_time(std::string_view text, TimeForm form) {
    // RE2's fastest engine takes patterns of up to four groups.
    static const RE2 date_syntax(R"((\d{4})-(\d\d)-(\d\d))");
    static const RE2 clock_syntax(R"(([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?(?:\.(\d{1,9}))?)");
    static const RE2 zone_syntax(R"([Zz]|([+-])([01]\d|2[0-3])(?::?([0-5]\d))?)");
    const auto number = [](std::string_view digits) { return parse_number<int>(digits).value_or(0); };
    re2::StringPiece rest(text.data(), text.size());
    std::string year, month, day, hours, minutes, seconds, fraction, sign;
    Instant instant;
    if (form != TimeForm::time) {
        if (!RE2::Consume(&rest, date_syntax, &year, &month, &day)) return std::nullopt;
        const auto date = std::chrono::year(number(year)) / number(month) / number(day);
        if (!date.ok()) return std::nullopt;
        instant.seconds = std::chrono::sys_days(date).time_since_epoch().count() * seconds_per_day;
    }
    if (form == TimeForm::local || form == TimeForm::universal) {
        if (rest.empty() || !std::string_view("Tt ").contains(rest[0])) return std::nullopt;
        rest.remove_prefix(1);
    }
    if (form != TimeForm::date) {
        if (!RE2::Consume(&rest, clock_syntax, &hours, &minutes, &seconds, &fraction)) return std::nullopt;
        instant.seconds += number(hours) * 3600 + number(minutes) * 60 + number(seconds);
        instant.nanos = number(fraction.append(9 - fraction.size(), '0'));
    }
    if (form == TimeForm::universal) {
        if (!RE2::Consume(&rest, zone_syntax, &sign, &hours, &minutes)) return std::nullopt;
        instant.seconds -= (sign == "-" ? -60 : 60) * (number(hours) * 60 + number(minutes));
    }
    return rest.empty() ? std::optional(instant) : std::nullopt;
}

std::string_view time_example(TimeForm form) {
    constexpr std::string_view examples[] = {"2026-01-31", "10:20:30.123", "2026-01-31T10:20:30.123",
                                             "2026-01-31T10:20:30.123Z"};
    return examples[std::to_underlying(form)];
}

}  // namespace moldau::schema
