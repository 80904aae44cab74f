// Reads an object with `format`, `schema`, `references` (pairs of name and text, each after those that it needs) and
// `records` (base64, with their prefixes) from standard input. Prints a Parquet file with a row for each record, and
// with the further column `_kafka_error`, which is "inexact" or the error.

#include <iostream>

#include <moldau/base/base64.h>
#include <moldau/base/json_reader.h>
#include <moldau/parquet/file_writer.h>
#include <moldau/schema/rows.h>

namespace moldau::schema {
namespace {

void assign_ids(std::vector<parquet::Field>& fields, std::int32_t& last_id) {
    for (parquet::Field& field : fields) {
        field.id = ++last_id;
        assign_ids(field.children, last_id);
    }
}

Result<SchemaPtr> read_schema(const boost::json::value& request) {
    const Format format = parse_format(request.at("format").as_string()).value();
    std::vector<Reference> references;
    for (const auto& pair : request.at("references").as_array()) {
        MOLDAU_TRY(referenced, parse(format, pair.at(1).as_string(), references));
        references.push_back({std::string(pair.at(0).as_string()), referenced});
    }
    return parse(format, request.at("schema").as_string(), references);
}

Result<Bytes> write_rows(const std::string& input) {
    MOLDAU_TRY(request, parse_json(input));
    MOLDAU_TRY(schema, read_schema(request));
    std::vector<std::string> records;
    for (const auto& text : request.at("records").as_array())
        records.push_back(decode_base64(text.as_string()).value());
    MOLDAU_TRY(reader, make_row_reader(schema, read_prefix(bytes_of(records.at(0))).value()));

    std::vector<parquet::Field> fields = reader->columns();
    fields.insert(fields.begin(), {.name = "_kafka_error", .kind = parquet::Kind::string});
    std::int32_t last_id = 0;
    assign_ids(fields, last_id);
    parquet::FileWriter writer(fields);
    for (const std::string& record : records) {
        Result<Row> row = reader->read(read_prefix(bytes_of(record)).value());
        std::vector<parquet::Value> values(1);
        if (!row || !row->is_exact) values[0].content = row ? "inexact" : row.error().message;
        if (row) std::ranges::move(row->values, std::back_inserter(values));
        writer.add_row(values);
    }
    return std::move(writer).finish().content;
}

}  // namespace
}  // namespace moldau::schema

int main() {
    std::ios::sync_with_stdio(false);
    const auto file = moldau::schema::write_rows(std::string(std::istreambuf_iterator<char>(std::cin), {}));
    if (!file) std::cerr << file.error().message << '\n';
    if (file) std::cout << moldau::text_of(*file);
    return file ? 0 : 1;
}
