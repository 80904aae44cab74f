#pragma once
// Builds a Parquet file with one row group in memory. It takes whole rows, so a record that fails to decode leaves no
// trace in the columns. Pure.

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include <moldau/base/bytes.h>
#include <moldau/parquet/schema.h>
#include <moldau/parquet/statistics.h>

namespace moldau::parquet {

class ColumnWriter;

struct WrittenFile {
    Bytes content;
    std::int64_t rows = 0;
    std::map<std::int32_t, Statistics> statistics;  ///< by the id of each field without children
};

class FileWriter {
 public:
    explicit FileWriter(std::vector<Field> fields);
    FileWriter(const FileWriter&) = delete;
    FileWriter& operator=(const FileWriter&) = delete;
    ~FileWriter();

    /// Takes the values of the fields as those of a structure. Requires: each fits its field's kind and range.
    /// Returns roughly the most by which memory_bytes() grows.
    std::size_t add_row(std::span<const Value> values);
    /// Returns an estimate. It takes time in proportion to the number of columns.
    std::size_t memory_bytes() const;
    /// Requires: at least one row.
    WrittenFile finish() &&;

 private:
    std::vector<Field> fields_;
    std::vector<ColumnWriter> columns_;  ///< depth first
    std::size_t schema_bytes_ = 0;       ///< of the fields, and of the columns' paths
    std::int64_t rows_ = 0;
};

}  // namespace moldau::parquet
