#pragma once
// Adds the fields of a record's schema to a table's schema. Columns are only added or widened. Pure.

#include <cstddef>
#include <string>
#include <vector>

#include <moldau/iceberg/table_metadata.h>

namespace moldau::iceberg {

inline constexpr std::size_t max_columns = 1000;  ///< counts those without children
inline constexpr std::size_t max_nesting = 64;
inline constexpr std::size_t max_path_bytes = 4 << 20;  ///< the sum of all columns' dotted names

struct SchemaUnion {
    Schema schema;
    std::int32_t last_column_id = 0;
    /// The given ones with the ids of their columns, or 0 without a column. A field's column may be a branch of a union
    /// at its place. The branches of a union without a column may have columns at its place.
    std::vector<parquet::Field> fields;
    Properties properties{};  ///< to set. It has the notes on columns that have changed
    /// The record has its columns in `value`. `fields` is that one field, and the given ones are its children.
    bool is_wrapped = false;
};

struct UnionOptions {
    std::string record_type{};          ///< the name of the Avro record whose fields are given, if they are
    bool has_lower_case_names = false;  ///< of new columns
};

/// A field keeps its column, and a type that does not fit gets another one beside it
/// (docs/internals/formats/tables.md). Only a field without a name gets none. Errc::unsupported, with a remedy, if a
/// limit is passed or a column is required.
Result<SchemaUnion> unite(const TableMetadata& table, std::vector<parquet::Field> fields,
                          const UnionOptions& options = {});

}  // namespace moldau::iceberg
