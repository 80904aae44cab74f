#pragma once
// Decides which Avro records have their fields at the top level of a table. The others are in the column `value`. The
// note with the empty path lists the former. Pure.

#include <span>
#include <string_view>
#include <vector>

#include "column_notes.h"

namespace moldau::iceberg {

/// The name of the only field of a schema that is no record.
inline constexpr std::string_view whole_value = "value";

/// Returns the number of the field's children that have one of `columns` by their name.
std::size_t count_shared_children(std::span<const Column> columns, const parquet::Field& field);

/// Returns whether the column has a child with the name that a union gives the field's type.
bool has_branch_of(const Column& column, const parquet::Field& field);

/// For a schema that is this record. Returns false if it has its columns in `value`.
bool place_record_at_root(std::span<const Column> columns, ColumnNotes& notes, const parquet::Field& record);
/// For a schema that is a union. Returns for each branch whether it has its columns at the top level.
std::vector<bool> place_branches_at_root(std::span<const Column> columns, ColumnNotes& notes,
                                         std::span<const parquet::Field> branches);

/// Gives the fields of a branch the names that they have at the top level.
void avoid_reserved_names(std::span<parquet::Field> fields);

}  // namespace moldau::iceberg
