#include "arguments/times.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <optional>
#include <span>

#include <fmt/format.h>

#include <moldau/base/number.h>

#include "arguments/values.h"

namespace moldau::cli {

namespace {

constexpr bool is_digit(char c) {
    return c >= '0' && c <= '9';
}

std::size_t count_digits(std::string_view text) {
    return static_cast<std::size_t>(std::ranges::find_if_not(text, is_digit) - text.begin());
}

/// Takes `least` to `most` digits off the front.
bool take_digits(std::string_view& text, std::size_t least, std::size_t most, int& value) {
    const std::size_t count = std::min(count_digits(text), most);
    if (count < least) return false;
    value = parse_number<int>(text.substr(0, count)).value_or(0);
    text.remove_prefix(count);
    return true;
}

bool take(std::string_view& text, char expected) {
    if (!text.starts_with(expected)) return false;
    text.remove_prefix(1);
    return true;
}

void skip_blanks(std::string_view& text) {
    while (take(text, ' ')) continue;
}

/// Takes the digits behind a decimal separator, as milliseconds.
int take_fraction_ms(std::string_view& text) {
    int ms = 0;
    for (int scale = 100; !text.empty() && is_digit(text.front()); text.remove_prefix(1), scale /= 10)
        ms += (text.front() - '0') * scale;
    return ms;
}

struct TimeOfDay {
    int hour = 0;
    int minute = 0;
    int second = 0;
    int ms = 0;

    bool is_valid() const { return hour < 24 && minute < 60 && second < 60; }
    std::int64_t in_ms() const { return ((hour * 60LL + minute) * 60 + second) * 1000 + ms; }
};

/// 10:00, 10:00:30, 10:00:30.5, 10:00:30,5 or without colons.
bool take_time_of_day(std::string_view& text, TimeOfDay& time) {
    if (!take_digits(text, 2, 2, time.hour)) return false;
    const bool has_colons = take(text, ':');
    if (!take_digits(text, 2, 2, time.minute)) return false;
    if (has_colons ? !take(text, ':') : count_digits(text) == 0) return true;
    if (!take_digits(text, 2, 2, time.second)) return false;
    if (!text.starts_with('.') && !text.starts_with(',')) return true;
    text.remove_prefix(1);
    if (count_digits(text) == 0) return false;
    time.ms = take_fraction_ms(text);
    return true;
}

/// Reads the rest of the text as a zone: Z, UTC, GMT, +01, +0100 or +01:00. Returns what is to be added for UTC.
std::optional<std::int64_t> parse_zone(std::string_view text) {
    skip_blanks(text);
    for (const std::string_view utc : {"", "z", "utc", "gmt"})
        if (is_same_word(text, utc)) return 0;
    const bool is_east = text.front() == '+';
    if (!is_east && text.front() != '-') return std::nullopt;
    text.remove_prefix(1);
    TimeOfDay shift;
    if (!take_digits(text, 2, 2, shift.hour)) return std::nullopt;
    take(text, ':');
    if (!text.empty() && !take_digits(text, 2, 2, shift.minute)) return std::nullopt;
    if (!text.empty() || !shift.is_valid()) return std::nullopt;
    return is_east ? -shift.in_ms() : shift.in_ms();
}

using Date = std::chrono::year_month_day;

Date date_of(int year, int month, int day) {
    return {std::chrono::year(year), std::chrono::month(static_cast<unsigned>(month)),
            std::chrono::day(static_cast<unsigned>(day))};
}

std::string text_of(const Date& date) {
    return fmt::format("{:04}-{:02}-{:02}", static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                       static_cast<unsigned>(date.day()));
}

/// Takes a date off the front; `other` is the one that it is as well where day and month are swapped. Returns false if
/// there is no date.
bool take_date(std::string_view& text, Date& date, std::optional<Date>& other) {
    const std::size_t digits = count_digits(text);
    int first = 0;
    int second = 0;
    int third = 0;
    if (digits == 8 || digits == 14) {
        if (!take_digits(text, 4, 4, first) || !take_digits(text, 2, 2, second) || !take_digits(text, 2, 2, third))
            return false;
        date = date_of(first, second, third);
        return true;
    }
    if (!take_digits(text, 1, 4, first) || text.empty()) return false;
    const char separator = text.front();
    if (separator != '-' && separator != '/' && separator != '.') return false;
    text.remove_prefix(1);
    if (!take_digits(text, 1, 2, second) || !take(text, separator)) return false;
    if (digits == 4) {
        if (!take_digits(text, 1, 2, third)) return false;
        date = date_of(first, second, third);
        return true;
    }
    if (digits > 2 || !take_digits(text, 4, 4, third)) return false;
    const Date day_first = date_of(third, second, first);
    const Date month_first = date_of(third, first, second);
    date = day_first.ok() ? day_first : month_first;
    if (day_first.ok() && month_first.ok() && day_first != month_first) other = month_first;
    return true;
}

Result<std::int64_t> parse_date_ms(std::string_view text) {
    const auto wrong = [text] {
        return fail(Errc::invalid,
                    fmt::format("'{}' is not a time; use a form such as 2026-12-18, 2026-12-18T10:20:30Z, "
                                "2026-12-18T10:20:30+01:00, or seconds or milliseconds since 1970",
                                text));
    };
    std::string_view rest = text;
    Date date;
    std::optional<Date> other;
    TimeOfDay time;
    if (!take_date(rest, date, other)) return wrong();
    std::string_view behind_date = rest;
    skip_blanks(behind_date);
    if (lower_letter(behind_date.empty() ? ' ' : behind_date.front()) == 't') behind_date.remove_prefix(1);
    if (count_digits(behind_date) > 0) {
        rest = behind_date;
        if (!take_time_of_day(rest, time)) return wrong();
    }
    const std::optional<std::int64_t> to_utc_ms = parse_zone(rest);
    if (!to_utc_ms) return wrong();
    if (!date.ok() || !time.is_valid())
        return fail(Errc::invalid, fmt::format("'{}': there is no such day or no such time of day", text));
    if (other)
        return fail(Errc::invalid,
                    fmt::format("'{}' could be two days: write {} or {}", text, text_of(date), text_of(*other)));
    return std::chrono::sys_days(date).time_since_epoch().count() * 86'400'000LL + time.in_ms() + *to_utc_ms;
}

/// Each unit has the counts of 1973 to 5138; those below are milliseconds, as made-up test data has them.
std::int64_t ms_of_count(std::int64_t count) {
    constexpr std::int64_t first_seconds = 100'000'000;
    if (count < first_seconds) return count;
    if (count < first_seconds * 1000) return count * 1000;
    if (count < first_seconds * 1'000'000) return count;
    if (count < first_seconds * 1'000'000'000) return count / 1000;
    return count / 1'000'000;
}

/// "1766052000.25", as `date +%s.%N` and scripts write it.
std::optional<std::int64_t> parse_seconds_with_fraction(std::string_view text) {
    const std::size_t digits = count_digits(text);
    std::string_view fraction = text.substr(digits);
    if (digits < 9 || digits > 11 || !take(fraction, '.') || count_digits(fraction) != fraction.size())
        return std::nullopt;
    return parse_number<std::int64_t>(text.substr(0, digits)).value_or(0) * 1000 + take_fraction_ms(fraction);
}

/// 20261218 and 20261218100000 are dates: as counts since 1970 they would be days that no log has records of.
bool looks_like_date(std::string_view digits) {
    return (digits.size() == 8 || digits.size() == 14) && digits >= "1970" && digits < "2200" && parse_date_ms(digits);
}

/// A number and the letter behind it, off the front of an ISO duration; seconds may have a fraction.
struct DurationPart {
    std::int64_t number = 0;
    std::int64_t fraction_ms = 0;
    char unit = 0;
};

bool take_part(std::string_view& text, DurationPart& part) {
    part = {};
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), part.number);
    if (error != std::errc() || part.number < 0 || text.starts_with('-')) return false;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    const bool has_fraction = take(text, '.');
    if (has_fraction) part.fraction_ms = take_fraction_ms(text);
    if (text.empty()) return false;
    part.unit = lower_letter(text.front());
    text.remove_prefix(1);
    return !has_fraction || part.unit == 's';
}

/// Adds parts whose units are among `units`, in that order, as long as there are some. Returns how many, −1 when one is
/// wrong.
int add_parts(std::string_view& text, std::string_view units, std::span<const std::int64_t> factors_ms,
              std::int64_t& sum) {
    int count = 0;
    while (!text.empty() && lower_letter(text.front()) != 't') {
        DurationPart part;
        if (!take_part(text, part)) return -1;
        const std::size_t unit = units.find(part.unit);
        if (unit == std::string_view::npos) return -1;
        std::int64_t product = 0;
        if (__builtin_mul_overflow(part.number, factors_ms[unit], &product) ||
            __builtin_add_overflow(sum, product, &sum) || __builtin_add_overflow(sum, part.fraction_ms, &sum))
            return -1;
        units.remove_prefix(unit + 1);
        factors_ms = factors_ms.subspan(unit + 1);
        ++count;
    }
    return count;
}

}  // namespace

Result<std::int64_t> parse_time_ms(std::string_view text) {
    text = trimmed(text, " ");
    // 2026121810 and 202612181030 lack minutes or seconds.
    if (count_digits(text) == text.size() && (text.size() == 10 || text.size() == 12)) {
        constexpr std::size_t all_digits = 14;
        const std::string whole = std::string(text) + std::string(all_digits - text.size(), '0');
        if (looks_like_date(whole)) return parse_date_ms(whole);
    }
    if (count_digits(text) == text.size() && !looks_like_date(text))
        if (const auto count = parse_number<std::int64_t>(text)) return ms_of_count(*count);
    if (const auto ms = parse_seconds_with_fraction(text)) return *ms;
    return parse_date_ms(text);
}

Result<std::int64_t> parse_age_ms(std::string_view text) {
    static constexpr std::array<std::int64_t, 1> day_factor{86'400'000};
    static constexpr std::array<std::int64_t, 3> time_factors{3'600'000, 60'000, 1000};
    const auto wrong = [text] {
        return fail(
            Errc::invalid,
            fmt::format("'{}' is not a time span, such as 90m or 7d, or in ISO 8601 (PnDTnHnMnS) P7D or PT1H30M",
                        text));
    };
    if (const auto span = parse_duration(text))
        return std::chrono::duration_cast<std::chrono::milliseconds>(*span).count();
    std::string_view rest = text;
    if (rest.empty() || lower_letter(rest.front()) != 'p') return wrong();
    rest.remove_prefix(1);
    std::int64_t sum = 0;
    const int days = add_parts(rest, "d", day_factor, sum);
    if (days < 0 || (days == 0 && rest.empty())) return wrong();
    if (rest.empty()) return sum;
    rest.remove_prefix(1);
    if (add_parts(rest, "hms", time_factors, sum) <= 0 || !rest.empty()) return wrong();
    return sum;
}

Result<Moment> parse_moment(std::string_view text) {
    // "0" is a time here.
    if (count_digits(text) < text.size())
        if (const auto age = parse_age_ms(text)) return Moment{*age, true};
    MOLDAU_TRY(time, parse_time_ms(text));
    return Moment{time, false};
}

std::string time_text(std::int64_t ms_since_1970) {
    using std::chrono::milliseconds;
    const std::chrono::sys_time<milliseconds> time{milliseconds(ms_since_1970)};
    const auto day = std::chrono::floor<std::chrono::days>(time);
    const std::chrono::hh_mm_ss clock(time - day);
    const std::int64_t ms = clock.subseconds().count();
    return fmt::format("{}T{:02}:{:02}:{:02}{}Z", text_of(Date(day)), clock.hours().count(), clock.minutes().count(),
                       clock.seconds().count(), ms == 0 ? "" : fmt::format(".{:03}", ms));
}

}  // namespace moldau::cli
