#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/iceberg/partitioning.h>

namespace moldau::iceberg {
namespace {

constexpr std::int64_t hour_us = 3'600'000'000;

constexpr std::int64_t divide_down(std::int64_t number, std::int64_t divisor) {
    return number / divisor - (number % divisor < 0 ? 1 : 0);
}

// The standard's calendar ends in the year 32767, but it repeats every 400 years.
std::int64_t month_of(std::int64_t day) {
    constexpr std::int64_t cycle_days = 146'097;
    const std::int64_t cycles = divide_down(day, cycle_days);
    const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(day - cycles * cycle_days))};
    return (cycles * 400 + static_cast<int>(date.year()) - 1970) * 12 + static_cast<unsigned>(date.month()) - 1;
}

}  // namespace

Result<Transform> transform_of(const TableMetadata& table) {
    if (table.spec.fields.empty()) return Transform::none;
    const PartitionField& field = table.spec.fields.front();
    const auto source = std::ranges::find(table.schema.columns, field.source_id, &Column::id);
    if (table.spec.fields.size() == 1 && source != table.schema.columns.end() &&
        (source->type == "timestamp" || source->type == "timestamptz")) {
        if (field.transform == "hour") return Transform::hour;
        if (field.transform == "day") return Transform::day;
        if (field.transform == "month") return Transform::month;
    }
    std::string names;
    for (const PartitionField& each : table.spec.fields)
        names += fmt::format("{}{:?} ({})", names.empty() ? "" : ", ", each.name, each.transform);
    return fail(Errc::unsupported, fmt::format("the table is partitioned by {}; change that to one hour, day or month "
                                               "of a top-level timestamp, or to no partitioning",
                                               names));
}

std::int32_t apply_transform(Transform transform, std::int64_t timestamp_us) {
    MOLDAU_ASSERT(transform != Transform::none);
    if (transform == Transform::hour)
        return static_cast<std::int32_t>(
            std::clamp<std::int64_t>(divide_down(timestamp_us, hour_us), INT32_MIN, INT32_MAX));
    const std::int64_t day = divide_down(timestamp_us, 24 * hour_us);
    return static_cast<std::int32_t>(transform == Transform::day ? day : month_of(day));
}

}  // namespace moldau::iceberg
