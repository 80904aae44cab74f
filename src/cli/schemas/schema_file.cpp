#include "schemas/schema_file.h"

#include <moldau/base/text_encoding.h>
#include <moldau/posix/private_files.h>
#include <moldau/schema/guess_format.h>

#include "input/standard_input.h"

namespace moldau::cli {
namespace {

/// UTF-16 takes twice the bytes.
constexpr std::size_t max_schema_file_bytes = 2 * schema::max_schema_bytes + 2;

}  // namespace

Outcome<SchemaText> read_schema_file(Terminal& terminal, const SchemaFile& file) {
    const auto wrong = [&file](std::string_view problem) {
        return failed(FailureKind::other, fmt::format("{}: {}", file.name(), problem));
    };
    const Result<std::string> bytes = file.path == "-" ? read_standard_input(terminal, max_schema_file_bytes)
                                                       : posix::read_small_file(file.path, max_schema_file_bytes);
    if (!bytes && bytes.error().code != Errc::invalid) return std::unexpected(failure_of(bytes.error()));
    if (!bytes || bytes->size() > max_schema_file_bytes)
        return wrong(fmt::format("a schema file may have at most {} bytes", schema::max_schema_bytes));
    Result<std::string> text = decode_text(*bytes, Charset::utf_8);
    if (!text) return wrong(text.error().message);
    if (text->empty()) return wrong("it is empty");
    const std::optional<schema::Format> format = file.format ? file.format : schema::guess_format(file.path, *text);
    if (!format)
        return failed(FailureKind::invalid,
                      fmt::format("{}: its format is unclear; add --type avro, protobuf or json", file.name()));
    return SchemaText{*format, std::move(*text), file.references};
}

}  // namespace moldau::cli
