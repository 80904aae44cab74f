#pragma once
// Writes the Avro schemas of manifests and their lists, in which each field has one of Iceberg's ids. Pure.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace moldau::iceberg {

struct AvroField {
    std::int32_t id;
    std::string_view name;
    std::string_view type;  ///< the name of a primitive type, or a JSON object
    bool is_optional = false;
};

std::string avro_record(std::string_view name, std::span<const AvroField> fields);
std::string avro_list(std::int32_t element_id, std::string_view type);
/// Returns Iceberg's form of a map with integer keys. The id of the values follows that of the keys.
std::string avro_map(std::int32_t key_id, std::string_view value_type);

}  // namespace moldau::iceberg
