#pragma once
// The properties in which a table remembers the field that each column holds (docs/internals/formats/tables.md). Pure.

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <moldau/iceberg/table_metadata.h>

namespace moldau::iceberg {

/// Most columns have an empty one, which is not stored.
struct ColumnNote {
    std::optional<std::string> field{};  ///< `nullopt`: the one with the column's name
    bool is_union = false;
    std::vector<std::string> types{};  ///< the named Avro types whose values it holds
    bool is_json = false;              ///< its strings are JSON text

    friend bool operator==(const ColumnNote&, const ColumnNote&) = default;
};

class ColumnNotes {
 public:
    explicit ColumnNotes(const TableMetadata& table);

    /// `path`: the column's dotted name. The result is valid until the next call of set().
    const ColumnNote& of(const std::string& path) const;
    void set(const std::string& path, ColumnNote note);

    /// Whether an earlier release or another engine has added the column, so that an empty note says nothing about it.
    bool is_unnoted(const Column& column) const;

    /// Returns the properties to commit. `last_column_id`: that of the table with its new columns.
    Properties changes(std::int32_t last_column_id) const;

 private:
    using IdRange = std::pair<std::int64_t, std::int64_t>;  ///< first and last

    std::map<std::string, ColumnNote> notes_;
    std::vector<IdRange> noted_ids_;
    std::int32_t last_former_id_;
    Properties changes_;
};

}  // namespace moldau::iceberg
