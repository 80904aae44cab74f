#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/base/text.h>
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

bool is_timestamp(const Column& column) {
    return column.type == "timestamp" || column.type == "timestamptz";
}

/// Iceberg demands that equal fields of different specs have one id.
PartitionField field_for(const TableMetadata& table, const std::string& transform, const Column& source) {
    for (const PartitionSpec& spec : table.specs)
        for (const PartitionField& field : spec.fields)
            if (field.source_id == source.id && field.transform == transform) return field;
    std::string name = source.name + "_" + transform;
    const auto has_name = [&name](const Column& column) { return lower_case(column.name) == lower_case(name); };
    while (std::ranges::any_of(table.schema.columns, has_name)) name += '_';
    return {name, transform, source.id, table.last_partition_id + 1};
}

}  // namespace

std::optional<PartitionSpec> spec_for(const TableMetadata& table, const std::string& transform,
                                      std::string_view column) {
    PartitionSpec wanted;
    if (transform != "none") {
        const auto source = std::ranges::find_if(table.schema.columns, [name = lower_case(column)](const Column& each) {
            return is_timestamp(each) && lower_case(each.name) == name;
        });
        if (source == table.schema.columns.end()) return std::nullopt;
        const std::vector<PartitionField>& current = table.spec.fields;
        if (current.size() == 1 && current[0].source_id == source->id && current[0].transform == transform)
            return table.spec;
        wanted.fields.push_back(field_for(table, transform, *source));
    }
    if (table.spec.fields == wanted.fields) return table.spec;
    for (const PartitionSpec& spec : table.specs) {
        if (spec.fields == wanted.fields) return spec;
        wanted.id = std::max(wanted.id, spec.id + 1);
    }
    return wanted;
}

Result<Transform> transform_of(const TableMetadata& table) {
    if (table.spec.fields.empty()) return Transform::none;
    const PartitionField& field = table.spec.fields.front();
    const auto source = std::ranges::find(table.schema.columns, field.source_id, &Column::id);
    if (table.spec.fields.size() == 1 && source != table.schema.columns.end() && is_timestamp(*source)) {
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
