#pragma once
// Prints columns and rows for the tests of the three formats.

#include <moldau/schema/rows.h>

#include "schemas.h"

namespace moldau::schema {

inline std::string columns_text(const std::vector<parquet::Field>& fields) {
    constexpr std::string_view kinds[] = {"boolean",     "int",     "long",   "float",  "double", "date", "timestamp",
                                          "timestamptz", "decimal", "string", "binary", "struct", "list", "map"};
    std::vector<std::string> texts;
    for (const parquet::Field& field : fields) {
        std::string text = fmt::format("{} {}", field.name, kinds[std::to_underlying(field.kind)]);
        if (field.kind == parquet::Kind::decimal) text += fmt::format("({},{})", field.precision, field.scale);
        if (!field.children.empty()) text += "<" + columns_text(field.children) + ">";
        texts.push_back(text);
    }
    return fmt::format("{}", fmt::join(texts, ", "));
}

inline std::string values_text(const std::vector<parquet::Value>& values) {
    std::vector<std::string> texts;
    for (const auto& [content] : values) {
        std::string& text = texts.emplace_back("null");
        if (const auto* number = std::get_if<parquet::Int128>(&content)) text = fmt::format("{}", *number);
        if (const auto* real = std::get_if<double>(&content)) text = fmt::format("{}", *real);
        if (const auto* bytes = std::get_if<std::string>(&content)) text = "'" + *bytes + "'";
        if (const auto* children = std::get_if<std::vector<parquet::Value>>(&content))
            text = "[" + values_text(*children) + "]";
    }
    return fmt::format("{}", fmt::join(texts, " "));
}

/// The rows of a schema; for Protobuf those of its first message.
class Table {
 public:
    Table(Format format, std::string_view text)
        : schema_(parsed(format, text)), reader_(make_row_reader(schema_, {1, bytes_of(std::string(1, '\0'))})) {}

    /// These return the text or the error.
    std::string columns() const { return reader_ ? columns_text((*reader_)->columns()) : reader_.error().message; }
    /// `data` has no prefix.
    std::string row(std::string_view data) const {
        const Result<Row> row = reader_.value()->read({1, bytes_of(data)});
        return row ? values_text(row->values) + (row->is_exact ? "" : " (inexact)") : row.error().message;
    }
    std::string row_of_json(std::string_view json) const {
        const Result<std::string> record = schema_->encode(1, json, "");
        return record ? row(record->substr(5)) : "not encoded: " + record.error().message;
    }

    bool is_unsupported() const { return !reader_ && reader_.error().code == Errc::unsupported; }

 private:
    SchemaPtr schema_;
    Result<std::unique_ptr<RowReader>> reader_;
};

}  // namespace moldau::schema
