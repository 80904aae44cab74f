#pragma once
// A list that prints as a table or as a JSON array of objects, from one list of columns. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/json.h>

#include "output/table.h"

namespace moldau::cli {

class FlatList {
 public:
    struct Field {
        std::string title;  ///< in the table
        std::string key;    ///< in JSON
        Align align = Align::left;
    };

    /// One value in both formats. `nullopt` is "-" in the table and null in JSON.
    struct Cell {
        Cell(std::string_view value) : text(value), json(Json().value(value).take()) {}
        Cell(const std::string& value) : Cell(std::string_view(value)) {}
        Cell(const char* value) : Cell(std::string_view(value)) {}
        Cell(bool value) : text(value ? "yes" : "no"), json(value ? "true" : "false") {}
        Cell(std::int32_t value) : Cell(std::int64_t{value}) {}
        Cell(std::int64_t value) : text(std::to_string(value)), json(text) {}
        Cell(std::nullopt_t) : text("-"), json("null") {}
        template <class T>
        Cell(const std::optional<T>& value) : Cell(value ? Cell(*value) : Cell(std::nullopt)) {}
        /// Shows `table_text` in the table and `value` in JSON.
        Cell(const Cell& value, std::string_view table_text) : text(table_text), json(value.json) {}

        std::string text;
        std::string json;
    };

    explicit FlatList(std::vector<Field> fields);

    /// Requires: one cell for each field.
    void add(const std::vector<Cell>& cells);
    bool empty() const { return table_.empty(); }

    std::string table() const { return table_.text(); }
    /// Returns the array without a newline.
    std::string json() const { return "[" + objects_.text() + "]"; }
    /// Returns either format with a final newline.
    std::string text(bool as_json) const { return as_json ? json() + "\n" : table(); }

 private:
    std::vector<Field> fields_;
    Table table_;
    Json objects_;
};

}  // namespace moldau::cli
