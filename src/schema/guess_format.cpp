#include <moldau/base/json_reader.h>
#include <moldau/schema/guess_format.h>

namespace moldau::schema {

std::optional<Format> guess_format(std::string_view path, std::string_view text) {
    if (path.ends_with(".avsc")) return Format::avro;
    if (path.ends_with(".proto")) return Format::protobuf;
    const Result<boost::json::value> json = moldau::parse_json(text);
    if (json && (json->is_string() || json->is_array())) return Format::avro;
    // A mistake in the JSON is reported better by the schema's parser, so this looks only at the text.
    const std::size_t start = text.find_first_not_of(" \t\r\n");
    if (start == std::string_view::npos || text[start] != '{') {
        const bool is_protobuf = text.contains("syntax") || text.contains("message ") || text.contains("edition");
        return is_protobuf ? std::optional(Format::protobuf) : std::nullopt;
    }
    if (!json) return text.contains("\"fields\"") ? Format::avro : Format::json;
    const std::string_view type = moldau::string_member(*json, "type").value_or("");
    if (type == "record" || type == "enum" || type == "fixed" || type == "map") return Format::avro;
    const auto has = [&](std::string_view key) { return json->get_object().contains(key); };
    if (type == "object" || has("$schema") || has("properties") || has("$ref")) return Format::json;
    return std::nullopt;
}

}  // namespace moldau::schema
