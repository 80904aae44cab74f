#pragma once
// The schema of a table, with all that other engines may have put into it, and the part of it that we write. Pure.

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include <moldau/parquet/schema.h>

namespace moldau::iceberg {

struct Column {
    std::string name;
    std::int32_t id = 0;
    std::string type{};              ///< Iceberg's name of a primitive type, or struct, list or map
    bool is_required = false;        ///< false for the key of a map, which always is
    std::vector<Column> children{};  ///< as those of a parquet::Field
    std::string other_members{};     ///< a JSON object with its comment and defaults; empty if it has none

    friend bool operator==(const Column&, const Column&) = default;
};

struct Schema {
    std::int32_t id = 0;
    std::vector<Column> columns;
    std::vector<std::int32_t> identifier_ids;
};

std::string to_json(const Schema& schema);

/// Returns Iceberg's name of the field's type.
std::string type_of(const parquet::Field& field);

/// Returns the fields of our data files. Omits the columns of types that we do not write, and those with a required
/// part. Readers take them as null.
std::vector<parquet::Field> writable_fields(std::span<const Column> columns);

/// Returns whether `wide` has the type of `narrow`, or one that Iceberg can widen it to. Ignores children.
bool holds_type(const parquet::Field& wide, const parquet::Field& narrow);

/// Returns whether `newer` differs from `older` only by added, widened and reordered fields.
bool extends(std::span<const parquet::Field> newer, std::span<const parquet::Field> older);

}  // namespace moldau::iceberg
