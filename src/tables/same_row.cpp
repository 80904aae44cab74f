#include "same_row.h"

#include <algorithm>
#include <cmath>

namespace moldau::tables {
namespace {

using parquet::Field;
using parquet::Int128;
using parquet::Kind;
using parquet::Value;
using Values = std::vector<Value>;

/// A wider number has the same value.
Kind widest(Kind kind) {
    if (kind == Kind::int32) return Kind::int64;
    return kind == Kind::float32 ? Kind::float64 : kind;
}

const Value& value_at(std::span<const Value> values, std::size_t index) {
    static const Value null;
    return index < values.size() ? values[index] : null;
}

/// Protobuf gives a field that the record lacks the value zero, or an empty one.
bool is_absent(const Value& value, schema::Format format) {
    if (value.is_null() || format != schema::Format::protobuf) return value.is_null();
    return std::visit(
        []<class Content>(const Content& content) {
            if constexpr (requires { content.empty(); }) {
                return content.empty();
            } else {
                return content == Content();
            }
        },
        value.content);
}

// NOLINTNEXTLINE(misc-no-recursion): the depth of a schema is limited
bool is_same_value(const Field& field, const Value& value, const Field& other_field, const Value& other,
                   schema::Format format) {
    if (is_absent(value, format) && is_absent(other, format)) return true;
    if (widest(field.kind) != widest(other_field.kind) || field.scale != other_field.scale ||
        value.content.index() != other.content.index())
        return false;
    if (const auto* number = std::get_if<double>(&value.content)) {
        const double other_number = std::get<double>(other.content);
        return *number == other_number || (std::isnan(*number) && std::isnan(other_number));
    }
    if (const auto* number = std::get_if<Int128>(&value.content)) return *number == std::get<Int128>(other.content);
    if (const auto* text = std::get_if<std::string>(&value.content))
        return *text == std::get<std::string>(other.content);
    const auto& children = std::get<Values>(value.content);
    const auto& other_children = std::get<Values>(other.content);
    if (field.kind == Kind::structure)
        return is_same_row({field.children, children}, {other_field.children, other_children}, format);
    if (children.size() != other_children.size()) return false;
    for (std::size_t i = 0; i < children.size(); ++i) {
        const std::size_t child = i % field.children.size();
        if (!is_same_value(field.children[child], children[i], other_field.children[child], other_children[i], format))
            return false;
    }
    return true;
}

}  // namespace

// NOLINTNEXTLINE(misc-no-recursion)
bool is_same_row(RowView row, RowView other, schema::Format format) {
    std::vector<bool> is_matched(row.fields.size());
    for (std::size_t i = 0; i < other.fields.size(); ++i) {
        const Field& field = other.fields[i];
        // Most fields keep their place.
        const auto found = i < row.fields.size() && row.fields[i].name == field.name
                               ? row.fields.begin() + static_cast<std::ptrdiff_t>(i)
                               : std::ranges::find(row.fields, field.name, &Field::name);
        if (found == row.fields.end()) {
            if (!is_absent(value_at(other.values, i), format)) return false;
            continue;
        }
        const auto index = static_cast<std::size_t>(found - row.fields.begin());
        is_matched[index] = true;
        if (!is_same_value(*found, value_at(row.values, index), field, value_at(other.values, i), format)) return false;
    }
    // In Protobuf, a further field holds its default: `other` has taken all bytes, and its fields have their matches.
    for (std::size_t i = 0; i < row.fields.size() && format != schema::Format::protobuf; ++i)
        if (!is_matched[i] && !value_at(row.values, i).is_null()) return false;
    return true;
}

}  // namespace moldau::tables
