#include "schemas/schema_file.h"

#include <moldau/base/json_reader.h>
#include <moldau/base/utf8.h>
#include <moldau/posix/private_files.h>

#include "input/encoding.h"
#include "input/standard_input.h"

namespace moldau::cli {
namespace {

/// UTF-16 takes twice the bytes.
constexpr std::size_t max_schema_file_bytes = 2 * schema::max_schema_bytes + 2;

}  // namespace

std::optional<schema::Format> guess_format(std::string_view path, std::string_view text) {
    using schema::Format;
    if (path.ends_with(".avsc")) return Format::avro;
    if (path.ends_with(".proto")) return Format::protobuf;
    const Result<boost::json::value> json = parse_json(text);
    if (json && (json->is_string() || json->is_array())) return Format::avro;
    // A mistake in the JSON is reported better by the schema's parser, so this looks only at the text.
    const std::size_t start = text.find_first_not_of(" \t\r\n");
    if (start == std::string_view::npos || text[start] != '{') {
        const bool is_protobuf = text.contains("syntax") || text.contains("message ") || text.contains("edition");
        return is_protobuf ? std::optional(Format::protobuf) : std::nullopt;
    }
    if (!json) return text.contains("\"fields\"") ? Format::avro : Format::json;
    const std::string_view type = string_member(*json, "type").value_or("");
    if (type == "record" || type == "enum" || type == "fixed" || type == "map") return Format::avro;
    const auto has = [&](std::string_view key) { return json->get_object().contains(key); };
    if (type == "object" || has("$schema") || has("properties") || has("$ref")) return Format::json;
    return std::nullopt;
}

Outcome<SchemaText> read_schema_file(Terminal& terminal, const SchemaFile& file) {
    const auto wrong = [&file](std::string_view problem) {
        return failed(FailureKind::other, fmt::format("{}: {}", file.name(), problem));
    };
    const Result<std::string> bytes = file.path == "-" ? read_standard_input(terminal, max_schema_file_bytes)
                                                       : posix::read_small_file(file.path, max_schema_file_bytes);
    if (!bytes && bytes.error().code != Errc::invalid) return std::unexpected(failure_of(bytes.error()));
    if (!bytes || bytes->size() > max_schema_file_bytes)
        return wrong(fmt::format("a schema is a file of at most {} bytes", schema::max_schema_bytes));
    Result<std::string> text = utf8_of(*bytes);
    if (!text) return wrong(text.error().message);
    if (text->empty()) return wrong("it is empty");
    if (!is_utf8(*text)) return wrong("it is not UTF-8; convert it, such as with iconv -f WINDOWS-1252 -t UTF-8");
    const std::optional<schema::Format> format = file.format ? file.format : guess_format(file.path, *text);
    if (!format)
        return failed(FailureKind::invalid,
                      fmt::format("{}: its format is unclear; add --type avro, protobuf or json", file.name()));
    return SchemaText{*format, std::move(*text), file.references};
}

}  // namespace moldau::cli
