#pragma once
// Finds the Parquet type of a column. Pure.

#include <optional>

#include <moldau/iceberg/schema.h>

namespace moldau::iceberg {

/// Returns the column as a field without children; `nullopt` for a type that we do not write.
std::optional<parquet::Field> shallow_field(const Column& column);

}  // namespace moldau::iceberg
