#include "arguments/times.h"

#include <chrono>

#include <fmt/format.h>
#include <re2/re2.h>

#include <moldau/base/iso_duration.h>
#include <moldau/base/number.h>
#include <moldau/base/text.h>

#include "arguments/values.h"

namespace moldau::cli {

namespace {

bool has_only_digits(std::string_view text) {
    return text.find_first_not_of("0123456789") == std::string_view::npos;
}

/// Returns 0 for a group of a pattern that took no part in the match.
std::int64_t matched_number(std::string_view digits) {
    return parse_number<std::int64_t>(digits).value_or(0);
}

std::int64_t ms_of_seconds(std::string_view whole, const std::string& fraction) {
    return matched_number(whole) * 1000 + matched_number((fraction + "000").substr(0, 3));
}

using Date = std::chrono::year_month_day;

Date date_of(int year, int month, int day) {
    return std::chrono::year(year) / month / day;
}

std::string text_of(const Date& date) {
    return fmt::format("{:04}-{:02}-{:02}", static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                       static_cast<unsigned>(date.day()));
}

/// Takes a date off the front. Returns it with the day first and with the month first; equal if its order is certain.
std::optional<std::pair<Date, Date>> take_date(re2::StringPiece& text) {
    static const RE2 year_first(R"((\d{4})([-/.])(\d\d?)([-/.])(\d\d?))");
    static const RE2 year_last(R"((\d\d?)([-/.])(\d\d?)([-/.])(\d{4}))");
    static const RE2 compact(R"((\d{4})(\d\d)(\d\d))");
    int year = 0, month = 0, day = 0;
    char separator = 0, second_separator = 0;
    const bool is_year_last = RE2::Consume(&text, year_last, &day, &separator, &month, &second_separator, &year);
    const bool is_date = is_year_last ||
                         RE2::Consume(&text, year_first, &year, &separator, &month, &second_separator, &day) ||
                         RE2::Consume(&text, compact, &year, &month, &day);
    if (!is_date || separator != second_separator) return std::nullopt;
    const Date date = date_of(year, month, day);
    const Date swapped = is_year_last ? date_of(year, day, month) : date;
    return std::pair(date.ok() ? date : swapped, swapped.ok() ? swapped : date);
}

Result<std::int64_t> parse_date_ms(std::string_view text) {
    static const RE2 clock_and_zone(R"((?i)(?: *t?(\d\d)(:?)(\d\d)(?:(:?)(\d\d)(?:[.,](\d+))?)?)?)"
                                    R"( *(?:z|utc|gmt|([+-])([01]\d|2[0-3]):?([0-5]\d)?)?)");
    re2::StringPiece rest(text.data(), text.size());
    const auto dates = take_date(rest);
    std::string hour, colon, minute, second_colon, second, fraction, sign, zone_hours, zone_minutes;
    if (!dates ||
        !RE2::FullMatch(rest, clock_and_zone, &hour, &colon, &minute, &second_colon, &second, &fraction, &sign,
                        &zone_hours, &zone_minutes) ||
        (!second.empty() && colon != second_colon))
        return fail(Errc::invalid,
                    fmt::format("'{}' is not a time; use a form such as 2026-12-18, 2026-12-18T10:20:30Z, "
                                "2026-12-18T10:20:30+01:00, or seconds or milliseconds since 1970",
                                text));
    const auto [date, other] = *dates;
    if (!date.ok() || matched_number(hour) > 23 || matched_number(minute) > 59 || matched_number(second) > 59)
        return fail(Errc::invalid, fmt::format("'{}': there is no such day or no such time of day", text));
    if (other != date)
        return fail(Errc::invalid,
                    fmt::format("'{}' could be two days: write {} or {}", text, text_of(date), text_of(other)));
    const std::int64_t hours = std::chrono::sys_days(date).time_since_epoch().count() * 24LL + matched_number(hour);
    const std::int64_t east = (sign == "-" ? -1 : 1) * (matched_number(zone_hours) * 60 + matched_number(zone_minutes));
    return (hours * 60 + matched_number(minute) - east) * 60'000 + ms_of_seconds(second, fraction);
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

}  // namespace

Result<std::int64_t> parse_time_ms(std::string_view text) {
    text = trimmed(text, " ");
    if (has_only_digits(text)) {
        // 20261218 to 20261218100000 are dates: as counts since 1970 they would be days that no log has records of.
        if (text.size() >= 8 && text.size() <= 14 && text.size() % 2 == 0 && text >= "1970" && text < "2200")
            if (const auto ms = parse_date_ms(fmt::format("{:0<14}", text))) return *ms;
        if (const auto count = parse_number<std::int64_t>(text)) return ms_of_count(*count);
    }
    static const RE2 with_fraction(R"((\d{9,11})\.(\d*))");  // as `date +%s.%N` writes it
    std::string seconds, fraction;
    if (RE2::FullMatch(std::string(text), with_fraction, &seconds, &fraction)) return ms_of_seconds(seconds, fraction);
    return parse_date_ms(text);
}

Result<std::int64_t> parse_age_ms(std::string_view text) {
    if (const auto span = parse_duration(text))
        return std::chrono::duration_cast<std::chrono::milliseconds>(*span).count();
    if (const auto ms = parse_iso_duration_ms(text)) return *ms;
    return fail(
        Errc::invalid,
        fmt::format("'{}' is not a time span, such as 90m or 7d, or in ISO 8601 (PnDTnHnMnS) P7D or PT1H30M", text));
}

Result<Moment> parse_moment(std::string_view text) {
    // "0" is a time here.
    if (!has_only_digits(text))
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
