#pragma once
// Compares the rows that two versions of a schema read from the same bytes. Pure.

#include <span>

#include <moldau/parquet/schema.h>
#include <moldau/schema/schema.h>

namespace moldau::tables {

/// Borrows. The last values may be missing, and are then null.
struct RowView {
    std::span<const parquet::Field> fields;
    std::span<const parquet::Value> values;
};

/// Returns whether `row` says all that `other` says, and nothing else. Fields are matched by their names.
bool is_same_row(RowView row, RowView other, schema::Format format);

}  // namespace moldau::tables
