#include <moldau/base/text.h>
#include <moldau/base/text_encoding.h>
#include <moldau/base/utf8.h>
#include <moldau/schema/schema.h>

#include "formats.h"

namespace moldau::schema {
namespace {

struct FormatEntry {
    std::string_view name;
    decltype(&avro::parse) parse;
    decltype(&avro::can_read) can_read;
    decltype(&avro::plan_rows) plan_rows;
};

/// In the order of Format.
constexpr FormatEntry formats[] = {{"AVRO", avro::parse, avro::can_read, avro::plan_rows},
                                   {"PROTOBUF", protobuf::parse, protobuf::can_read, protobuf::plan_rows},
                                   {"JSON", json::parse, json::can_read, json::plan_rows}};

const FormatEntry& entry_of(Format format) {
    return formats[std::to_underlying(format)];
}

Result<> check_size(std::string_view subject, std::size_t size) {
    if (size <= max_schema_bytes) return {};
    return fail(Errc::invalid, fmt::format("{} has {} bytes, more than the limit of {}; split it with references",
                                           subject, size, max_schema_bytes));
}

Result<> check_references(Format format, const std::vector<Reference>& references) {
    const std::vector<const Reference*> all = all_references(references);
    std::size_t bytes = 0;
    for (const Reference* reference : all) {
        if (reference->name.size() > max_name_bytes)
            return fail(Errc::invalid, fmt::format("a reference's name is longer than {} bytes", max_name_bytes));
        if (reference->schema->format() != format)
            return fail(Errc::invalid, fmt::format("the reference '{}' is {}, but must be {}", reference->name,
                                                   format_name(reference->schema->format()), format_name(format)));
        bytes += reference->schema->text().size();
    }
    if (all.size() <= max_references && bytes <= max_referenced_bytes) return {};
    return fail(Errc::invalid, fmt::format("the references are {} schemas with {} bytes; the limits are {} and {}",
                                           all.size(), bytes, max_references, max_referenced_bytes));
}

}  // namespace

std::string_view format_name(Format format) {
    return entry_of(format).name;
}

std::size_t total_text_bytes(const Schema& schema) {
    std::size_t bytes = schema.text().size();
    for (const Reference* reference : all_references(schema.references())) bytes += reference->schema->text().size();
    return bytes;
}

std::optional<Format> parse_format(std::string_view name) {
    for (const Format format : {Format::avro, Format::protobuf, Format::json})
        if (upper_case(name) == format_name(format)) return format;
    return std::nullopt;
}

std::vector<const Reference*> all_references(const std::vector<Reference>& references) {
    std::vector<const Reference*> all;
    std::set<std::pair<std::string_view, const Schema*>> seen;
    const auto add = [&](const std::vector<Reference>& level) {
        for (const Reference& reference : level)
            if (seen.emplace(reference.name, reference.schema.get()).second) all.push_back(&reference);
    };
    add(references);
    for (std::size_t next = 0; next < all.size();) add(all[next++]->schema->references());
    return all;
}

Result<SchemaPtr> parse(Format format, std::string_view text, std::vector<Reference> references, Origin origin) {
    MOLDAU_CHECK(check_size("the schema", text.size()));
    text = without_utf8_mark(text);
    if (text.find_first_not_of(" \t\r\n") == std::string_view::npos) return fail(Errc::invalid, "the schema is empty");
    if (!is_utf8(text)) return fail(Errc::invalid, "the schema is not UTF-8; save it in that encoding");
    MOLDAU_CHECK(check_references(format, references));
    MOLDAU_TRY(schema, entry_of(format).parse(text, std::move(references), origin));
    MOLDAU_CHECK(check_size("the schema's canonical text", schema->text().size()));
    return schema;
}

std::vector<std::string> can_read(const Schema& reader, const Schema& writer, Direction direction, Policy policy) {
    Comparison comparison(direction, policy);
    if (reader.format() != writer.format())
        return {fmt::format("{} is {} and {} is {}; use another subject, or the compatibility NONE",
                            comparison.reader(), format_name(reader.format()), comparison.writer(),
                            format_name(writer.format()))};
    return comparison.messages(entry_of(reader.format()).can_read(reader, writer, comparison));
}

Result<RowPlan> plan_rows(const Schema& schema, const Framed& record) {
    return entry_of(schema.format()).plan_rows(schema, record);
}

Result<> Schema::check(const Framed& record) const {
    MOLDAU_CHECK(decode(record));
    return {};
}

}  // namespace moldau::schema
