// Schemas of all formats, their comparison and their records. An input is a byte for the format and then, separated by
// the byte 0xFF, a schema, a second schema, JSON and a record.

#include <moldau/base/assert.h>
#include <moldau/base/base64.h>
#include <moldau/schema/schema.h>

namespace moldau::schema {
namespace {

std::string_view take_part(std::string_view& input) {
    const std::string_view part = input.substr(0, input.find('\xFF'));
    input.remove_prefix(std::min(part.size() + 1, input.size()));
    return part;
}

void check_texts(const Schema& schema) {
    for (const std::string& text : {schema.text(), schema.serialized_text()}) {
        const Result<SchemaPtr> again = parse(schema.format(), text);
        MOLDAU_ASSERT(again && (*again)->text() == schema.text());
    }
    MOLDAU_ASSERT(parse(schema.format(), schema.normalized_text()));
}

/// Overwrites a part of a Protobuf descriptor. The first two bytes of `damage` say where.
void check_damaged_descriptor(const Schema& schema, std::string_view damage) {
    std::string bytes = decode_base64(schema.serialized_text()).value();
    const std::size_t offset = load_big_endian<std::uint16_t>(bytes_of(damage).data()) % bytes.size();
    bytes.replace(offset, damage.size() - 2, damage.substr(2));
    if (const Result<SchemaPtr> damaged = parse(Format::protobuf, base64(bytes_of(bytes)))) check_texts(**damaged);
}

void check_input(Format format, std::string_view input) {
    const Result<SchemaPtr> first = parse(format, take_part(input));
    if (!first) return;
    const Schema& schema = **first;
    check_texts(schema);
    if (const Result<SchemaPtr> second = parse(format, take_part(input), {{"first", *first}}))
        can_read(**second, schema);
    for (const std::string& problem : can_read(schema, schema)) MOLDAU_ASSERT(problem.contains("limit"));
    if (const Result<std::string> record = schema.encode(1, take_part(input), "")) {
        const Result<std::string> json = schema.decode(*read_prefix(bytes_of(*record)));
        MOLDAU_ASSERT(json || json.error().message.contains("limit"));
    }
    (void)schema.decode({1, bytes_of(input)});
    if (format == Format::protobuf && input.size() > 2) check_damaged_descriptor(schema, input);
}

}  // namespace
}  // namespace moldau::schema

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size > 0)
        moldau::schema::check_input(moldau::schema::Format(data[0] % 3), moldau::text_of({data + 1, size - 1}));
    return 0;
}
