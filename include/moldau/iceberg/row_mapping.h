#pragma once
// Moves the values of a record to the positions of their columns. Pure.

#include <cstddef>
#include <span>
#include <vector>

#include <moldau/parquet/schema.h>

namespace moldau::iceberg {

class RowMapping {
 public:
    RowMapping() = default;
    /// Matches by id, at the places that SchemaUnion::fields allows. Requires: each column holds the type of its field.
    RowMapping(std::span<const parquet::Field> fields, std::span<const parquet::Field> columns);

    /// Moves `values` into `row`, which has a value for each column. Returns false if a value other than null has no
    /// column, or is left out because the table's other columns within its lists would need too many nulls.
    bool place(std::span<parquet::Value> values, std::span<parquet::Value> row) const;

 private:
    static constexpr std::size_t no_column = SIZE_MAX;

    struct Target {
        std::size_t position = no_column;
        std::size_t branch = no_column;  ///< the position within that column, if it is a union and the field is none
        bool is_spread = false;          ///< the field is a union, and its children are at its own level
        bool is_structure = false;
        bool keeps_shape = true;  ///< nothing within the value moves
        std::size_t width = 0;    ///< the number of the column's children
        std::vector<Target> children{};
        std::size_t other_columns = 0;  ///< within the column, of other schemas
    };

    static Target target_of(const parquet::Field& field, std::span<const parquet::Field> columns);
    static std::vector<Target> targets_of(std::span<const parquet::Field> fields,
                                          std::span<const parquet::Field> columns);
    static bool place(std::span<const Target> targets, std::span<parquet::Value> values, std::span<parquet::Value> row);
    static std::size_t count_added_nulls(const Target& target, const parquet::Value& value);
    static bool reshape(const Target& target, parquet::Value& value);

    std::vector<Target> targets_;
};

}  // namespace moldau::iceberg
