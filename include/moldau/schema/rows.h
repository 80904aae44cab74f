#pragma once
// Turns the records of a schema into rows of typed values. docs/internals/formats/table-columns.md has the mapping.
// Pure.

#include <cstddef>
#include <memory>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/parquet/schema.h>
#include <moldau/schema/schema.h>

namespace moldau::schema {

/// The columns without children that one schema may have.
inline constexpr std::size_t max_columns = 1'000;
/// The sum of the dotted paths of all its columns and of the names of their types.
inline constexpr std::size_t max_path_bytes = 2 << 20;

struct Row {
    std::vector<parquet::Value> values;  ///< one for each column, as parquet::FileWriter::add_row() requires them
    /// False if the record has a field without a column, or if a value was rounded or repaired. The caller then keeps
    /// the record's bytes too.
    bool is_exact = true;
};

/// One thread uses a reader. It keeps its schema alive.
class RowReader {
 public:
    virtual ~RowReader() = default;

    /// Returns at least one column. All ids are 0. The names of siblings differ without regard to case.
    virtual const std::vector<parquet::Field>& columns() const = 0;
    /// Describes the record, message or object whose fields the columns are. `nullopt` if the only column holds the
    /// whole value.
    virtual std::optional<parquet::Source> root() const = 0;
    /// Errc::invalid names the field, as Schema::decode() does.
    virtual Result<Row> read(const Framed& record) = 0;
};

/// `record` only chooses the Protobuf message, so one reader serves all records with the same Schema::message_of().
/// Errc::invalid if it names no message. Errc::unsupported if the schema passes one of the limits above.
Result<std::unique_ptr<RowReader>> make_row_reader(SchemaPtr schema, const Framed& record);

}  // namespace moldau::schema
