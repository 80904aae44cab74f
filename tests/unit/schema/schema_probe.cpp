// Lets tests in other languages call the schema module. Each line of the input is an object with `format`, `writer`,
// and optionally `reader`, `record` (base64, with its prefix) and `json`. Each line of the output has the results.

#include <iostream>

#include <moldau/base/base64.h>
#include <moldau/base/json.h>
#include <moldau/base/json_reader.h>
#include <moldau/schema/schema.h>

namespace moldau::schema {
namespace {

Result<> probe(const std::string& line, Json& out) {
    MOLDAU_TRY(request, parse_json(line));
    const Format format = parse_format(string_member(request, "format").value()).value();
    MOLDAU_TRY(writer, parse(format, string_member(request, "writer").value()));
    out.field("text", writer->text()).field("serialized", writer->serialized_text());
    if (const auto text = string_member(request, "reader")) {
        MOLDAU_TRY(reader, parse(format, *text));
        out.key("problems").begin_array();
        for (const std::string& problem : can_read(*reader, *writer)) out.value(problem);
        out.end_array();
    }
    std::string json(string_member(request, "json").value_or(""));
    if (const auto encoded = string_member(request, "record")) {
        const std::string record = decode_base64(*encoded).value();
        MOLDAU_TRY(decoded, writer->decode(read_prefix(bytes_of(record)).value()));
        json = decoded;
        out.field("decoded", json);
    }
    if (json.empty()) return {};
    MOLDAU_TRY(record, writer->encode(1, json, ""));
    out.field("encoded", base64(bytes_of(record)));
    return {};
}

}  // namespace
}  // namespace moldau::schema

int main() {
    std::ios::sync_with_stdio(false);
    for (std::string line; std::getline(std::cin, line);) {
        moldau::Json out;
        const moldau::Result<> result = moldau::schema::probe(line, out.begin_object());
        if (!result) out.field("error", result.error().message);
        std::cout << out.end_object().text() << '\n';
    }
}
