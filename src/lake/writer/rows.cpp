#include "rows.h"

#include <array>

#include <moldau/base/utf8.h>

namespace moldau::lake {
namespace {

using parquet::Value;

/// Replaces each byte that belongs to no character by U+FFFD.
Value text_value(std::string_view text) {
    return {is_utf8(text) ? std::string(text) : to_utf8(to_utf16(text))};
}

Value binary_value(const std::optional<ByteView>& bytes) {
    return bytes ? Value{std::string(text_of(*bytes))} : Value{};
}

Value timestamp_value(Timestamp timestamp) {
    std::int64_t timestamp_us = 0;
    if (timestamp == no_timestamp || __builtin_mul_overflow(timestamp.value(), 1000, &timestamp_us)) return {};
    return {parquet::Int128{timestamp_us}};
}

Value headers_value(std::span<const Header> headers) {
    std::vector<Value> elements;
    elements.reserve(headers.size());
    for (const Header& header : headers) {
        std::vector<Value> pair(2);
        pair[0] = text_value(header.name);
        pair[1] = binary_value(header.value);
        elements.push_back({std::move(pair)});
    }
    return {std::move(elements)};
}

}  // namespace

const iceberg::RowMapping& Columns::mapping_to(const Table::Fields& table_fields) const {
    if (mapped_to_ != table_fields) {
        mapping_ = iceberg::RowMapping(fields_, *table_fields);
        mapped_to_ = table_fields;
    }
    return mapping_;
}

void RowBuilder::begin() {
    row_.clear();
    row_.resize(table_.fields()->size());
}

bool RowBuilder::place(const Columns& columns, std::span<Value> values) {
    return columns.mapping_to(table_.fields()).place(values, row_);
}

std::span<const Value> RowBuilder::finish(const Record& record, bool keeps_raw, std::optional<std::string_view> error) {
    // In the order of kafka_fields().
    std::array values{Value{parquet::Int128{record.partition}},
                      Value{parquet::Int128{record.offset.value()}},
                      timestamp_value(record.timestamp),
                      binary_value(record.key),
                      headers_value(record.headers),
                      keeps_raw ? binary_value(record.value) : Value{},
                      error ? text_value(*error) : Value{}};
    place(kafka_columns_, values);
    if (record.key_column != nullptr) place(*record.key_column, std::span(record.decoded_key, 1));
    return row_;
}

}  // namespace moldau::lake
