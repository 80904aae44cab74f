#include "avro_schema.h"

#include <array>

#include <fmt/format.h>

#include <moldau/base/json.h>

namespace moldau::iceberg {
namespace {

Json& write_avro_type(Json& json, std::string_view type) {
    return type.starts_with('{') ? json.json(type) : json.value(type);
}

}  // namespace

std::string avro_record(std::string_view name, std::span<const AvroField> fields) {
    Json json;
    json.begin_object().field("type", "record").field("name", name).key("fields").begin_array();
    for (const AvroField& field : fields) {
        json.begin_object().field("name", field.name).key("type");
        if (field.is_optional) json.begin_array().value("null");
        write_avro_type(json, field.type);
        if (field.is_optional) json.end_array().key("default").null();
        json.field("field-id", field.id).end_object();
    }
    return json.end_array().end_object().take();
}

std::string avro_list(std::int32_t element_id, std::string_view type) {
    Json json;
    json.begin_object().field("type", "array").key("items");
    return write_avro_type(json, type).field("element-id", element_id).end_object().take();
}

std::string avro_map(std::int32_t key_id, std::string_view value_type) {
    const std::array pair{AvroField{key_id, "key", "int"}, AvroField{key_id + 1, "value", value_type}};
    return fmt::format(R"({{"type":"array","items":{},"logicalType":"map"}})",
                       avro_record(fmt::format("k{}_v{}", key_id, key_id + 1), pair));
}

}  // namespace moldau::iceberg
