#pragma once
// The types of the three formats in one form, from which the columns of a table and their values follow. Pure.

#include <moldau/base/function_ref.h>
#include <moldau/schema/rows.h>

namespace moldau::schema {

/// Levels of structures, lists and maps. Deeper values are JSON text, because readers limit the nesting too.
inline constexpr std::size_t max_column_depth = 24;
inline constexpr int max_column_precision = 38;

/// How a column without children gets its value from a record.
enum class Conversion : std::uint8_t {
    none,
    json,  ///< a string with the JSON of any value
    // Protobuf messages whose fields become one value:
    timestamp_message,
    date_message,
    decimal_message,
};

struct Column {
    parquet::Kind kind = parquet::Kind::string;
    Conversion conversion = Conversion::none;
    int precision = 0;
    int scale = 0;
    std::string_view name{};  ///< of a field, as the schema spells it; borrows
    std::vector<Column> children{};
    std::size_t size = 1;  ///< itself and all columns below it
    // As in parquet::Source. `type` borrows.
    std::string_view type{};
    bool is_named = false;
    bool is_union = false;
};

/// Creates the columns of one schema and counts them. It stops descending after max_columns. That bounds the time,
/// although named types can describe exponentially many columns.
class ColumnFactory {
 public:
    Column leaf(const Column& column) {
        ++leaves_;
        return column;
    }
    Column leaf(parquet::Kind kind) { return leaf(Column{.kind = kind}); }
    Column json() { return leaf(Column{.conversion = Conversion::json}); }

    /// These call `make` for the children. They return json() instead if there is no room, or no field.
    Column structure(std::size_t fields, FunctionRef<Column(std::size_t index)> make);
    Column list(FunctionRef<Column()> make);
    Column map(const Column& key, FunctionRef<Column()> make);

    /// Errc::unsupported if the columns pass a limit.
    Result<> check(const Column& root) const;

 private:
    bool has_room() const { return depth_ < max_column_depth && leaves_ <= max_columns; }
    Column nest(parquet::Kind kind, std::size_t count, FunctionRef<Column(std::size_t)> make);

    std::size_t depth_ = 0;
    std::size_t leaves_ = 0;
    std::size_t longest_name_bytes_ = 0;
};

/// Returns the column under the name of a field.
inline Column named(std::string_view name, Column column) {
    column.name = name;
    return column;
}

/// Returns the top-level columns of a table, with their final names.
std::vector<parquet::Field> table_fields(std::span<const Column> columns);

}  // namespace moldau::schema
