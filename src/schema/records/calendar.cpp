#include "records/calendar.h"

#include <moldau/base/number.h>

namespace moldau::schema {
namespace {

/// Divides with a remainder that is never negative.
std::pair<std::int64_t, std::int64_t> floor_divide(std::int64_t number, std::int64_t divisor) {
    const std::int64_t remainder = number % divisor;
    return remainder < 0 ? std::pair(number / divisor - 1, remainder + divisor)
                         : std::pair(number / divisor, remainder);
}

/// Reads the parts of a time from left to right. After a mistake it returns zeros.
class TimeReader {
 public:
    explicit TimeReader(std::string_view text) : rest_(text) {}

    bool is_complete() const { return is_valid_ && rest_.empty(); }
    bool skip(std::string_view characters) {
        if (rest_.empty() || !characters.contains(rest_[0])) return false;
        rest_.remove_prefix(1);
        return true;
    }
    void expect(std::string_view characters) { is_valid_ &= skip(characters); }

    std::int64_t date_seconds() {
        const std::chrono::year year(number(4, 9999));
        expect("-");
        const std::chrono::month month(number(2, 12));
        expect("-");
        const std::chrono::year_month_day date(year, month, std::chrono::day(number(2, 31)));
        is_valid_ &= date.ok();
        return date.ok() ? std::chrono::sys_days(date).time_since_epoch().count() * seconds_per_day : 0;
    }

    Instant time() {
        Instant instant{hours_and_minutes()};
        if (skip(":")) instant.seconds += number(2, 59);
        if (!skip(".")) return instant;
        const std::size_t digits = std::min({rest_.find_first_not_of("0123456789"), rest_.size(), std::size_t{9}});
        instant.nanos = number(digits, nanos_per_second);
        for (std::size_t i = digits; i < 9; ++i) instant.nanos *= 10;
        return instant;
    }

    std::int64_t offset_seconds() {
        if (skip("Zz")) return 0;
        const bool is_west = skip("-");
        if (!is_west) expect("+");
        std::int64_t minutes = std::int64_t{60} * number(2, 23);
        if (skip(":") || !rest_.empty()) minutes += number(2, 59);
        return (is_west ? -60 : 60) * minutes;
    }

 private:
    std::int64_t hours_and_minutes() {
        const std::int64_t hours = number(2, 23);
        expect(":");
        return hours * 3600 + number(2, 59) * 60;
    }

    int number(std::size_t digits, unsigned maximum) {
        const auto value = parse_number<unsigned>(rest_.substr(0, digits));
        is_valid_ &= rest_.size() >= digits && value && *value <= maximum;
        if (!is_valid_) return 0;
        rest_.remove_prefix(digits);
        return static_cast<int>(*value);
    }

    std::string_view rest_;
    bool is_valid_ = true;
};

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
    TimeReader reader(text);
    const std::int64_t midnight = form == TimeForm::time ? 0 : reader.date_seconds();
    if (form == TimeForm::local || form == TimeForm::universal) reader.expect("Tt ");
    Instant instant = form == TimeForm::date ? Instant() : reader.time();
    instant.seconds += midnight - (form == TimeForm::universal ? reader.offset_seconds() : 0);
    return reader.is_complete() ? std::optional(instant) : std::nullopt;
}

std::string_view time_example(TimeForm form) {
    constexpr std::string_view examples[] = {"2026-01-31", "10:20:30.123", "2026-01-31T10:20:30.123",
                                             "2026-01-31T10:20:30.123Z"};
    return examples[std::to_underlying(form)];
}

}  // namespace moldau::schema
