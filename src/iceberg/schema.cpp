#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include <fmt/format.h>

#include <moldau/base/number.h>
#include <moldau/iceberg/schema.h>

#include "column_types.h"

namespace moldau::iceberg {
namespace {

using parquet::Field;
using parquet::Kind;

/// In the order of Kind.
constexpr std::array<std::string_view, 14> type_names{"boolean", "int",       "long",        "float",   "double",
                                                      "date",    "timestamp", "timestamptz", "decimal", "string",
                                                      "binary",  "struct",    "list",        "map"};
static_assert(type_names.size() == std::to_underlying(Kind::map) + 1);

std::optional<Field> decimal_field(const Column& column) {
    constexpr std::string_view opening = "decimal(";
    std::string type = column.type;
    std::erase(type, ' ');
    const std::size_t comma = type.find(',');
    if (!type.starts_with(opening) || !type.ends_with(')') || comma == std::string::npos) return std::nullopt;
    const auto precision = parse_number<std::int32_t>(type.substr(opening.size(), comma - opening.size()));
    const auto scale = parse_number<std::int32_t>(type.substr(comma + 1, type.size() - comma - 2));
    if (!precision || !scale || *precision < 1 || *precision > 38 || *scale < 0 || *scale > *precision)
        return std::nullopt;
    return Field{column.name, column.id, Kind::decimal, *precision, *scale};
}

}  // namespace

std::optional<Field> shallow_field(const Column& column) {
    if (column.type.starts_with("decimal")) return decimal_field(column);
    const auto* name = std::ranges::find(type_names, column.type);
    if (name == type_names.end()) return std::nullopt;
    return Field{column.name, column.id, static_cast<Kind>(name - type_names.begin())};
}

std::string type_of(const Field& field) {
    if (field.kind == Kind::decimal) return fmt::format("decimal({}, {})", field.precision, field.scale);
    return std::string(type_names[std::to_underlying(field.kind)]);
}

std::vector<Field> writable_fields(std::span<const Column> columns) {
    std::vector<Field> fields;
    for (const Column& column : columns) {
        std::optional<Field> field = shallow_field(column);
        if (!field || std::ranges::any_of(column.children, &Column::is_required)) continue;
        field->children = writable_fields(column.children);
        const bool is_whole = field->children.size() == column.children.size();
        if (field->kind == Kind::structure ? !field->children.empty() : is_whole) fields.push_back(std::move(*field));
    }
    return fields;
}

bool holds_type(const Field& wide, const Field& narrow) {
    if (wide.kind == Kind::decimal && narrow.kind == Kind::decimal)
        return wide.scale == narrow.scale && wide.precision >= narrow.precision;
    return wide.kind == narrow.kind || (wide.kind == Kind::int64 && narrow.kind == Kind::int32) ||
           (wide.kind == Kind::float64 && narrow.kind == Kind::float32);
}

bool extends(std::span<const Field> newer, std::span<const Field> older) {
    std::map<std::int32_t, const Field*> by_id;
    for (const Field& field : newer) by_id[field.id] = &field;
    return std::ranges::all_of(older, [&by_id](const Field& field) {
        const Field* match = by_id[field.id];
        return match != nullptr && match->name == field.name && holds_type(*match, field) &&
               extends(match->children, field.children);
    });
}

}  // namespace moldau::iceberg
