#pragma once
// Adds the fields of a record's schema to a table's schema. Columns are only added or widened. Pure.

#include <cstddef>
#include <vector>

#include <moldau/iceberg/table_metadata.h>

namespace moldau::iceberg {

inline constexpr std::size_t max_columns = 1000;  ///< counts those without children
inline constexpr std::size_t max_nesting = 64;

struct SchemaUnion {
    Schema schema;
    std::int32_t last_column_id = 0;
    std::vector<parquet::Field> fields;  ///< the given ones with the ids of their columns, or 0 without a column
};

/// Matches names without regard to the case of ASCII letters, and prefers an exact match. A field gets no column if
/// its name is empty, or if its dotted path is that of another field or the name of a partition field.
/// Errc::unsupported, with a remedy, if a field cannot be written to its column or a limit is passed.
Result<SchemaUnion> unite(const TableMetadata& table, std::vector<parquet::Field> fields);

}  // namespace moldau::iceberg
