#pragma once
// Turns a record and its decoded values into a row of a table. Owned by a TableWriter.

#include <moldau/iceberg/row_mapping.h>

#include "table.h"

namespace moldau::lake {

struct Columns {
    /// `united` is a result of Table::add_columns().
    explicit Columns(iceberg::SchemaUnion united) : fields_(std::move(united.fields)), is_wrapped_(united.is_wrapped) {}

    bool is_wrapped() const { return is_wrapped_; }

    /// Requires: `table_fields` are those of the same Table.
    const iceberg::RowMapping& mapping_to(const Table::Fields& table_fields) const;

 private:
    std::vector<parquet::Field> fields_;
    bool is_wrapped_;
    // The table may gain columns later, and rows of all schemas share its files.
    mutable Table::Fields mapped_to_;
    mutable iceberg::RowMapping mapping_;
};

class RowBuilder {
 public:
    /// `kafka_columns` are those of kafka_fields(). Requires for each row: one call of begin(), then one of finish().
    RowBuilder(const Table& table, Columns kafka_columns) : table_(table), kafka_columns_(std::move(kafka_columns)) {}

    void begin();
    /// Returns false if a value has no column.
    bool place(const Columns& columns, std::span<parquet::Value> values);
    /// The result is valid until the next call.
    std::span<const parquet::Value> finish(const Record& record, bool keeps_raw, std::optional<std::string_view> error);
    /// Frees the last row.
    void release() { row_.clear(); }

 private:
    const Table& table_;
    Columns kafka_columns_;
    std::vector<parquet::Value> row_;
};

}  // namespace moldau::lake
