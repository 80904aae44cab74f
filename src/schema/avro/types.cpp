#include "avro/types.h"

namespace moldau::schema::avro {

std::string_view kind_name(Kind kind) {
    constexpr std::string_view names[] = {"null",   "boolean", "int",  "long",  "float", "double", "bytes",
                                          "string", "record",  "enum", "fixed", "array", "map",    "union"};
    return names[std::to_underlying(kind)];
}

std::string_view namespace_of(std::string_view full_name) {
    const std::size_t dot = full_name.rfind('.');
    return full_name.substr(0, dot == std::string_view::npos ? 0 : dot);
}

std::string_view simple_name_of(std::string_view full_name) {
    return full_name.substr(full_name.rfind('.') + 1);  // npos + 1 is 0
}

}  // namespace moldau::schema::avro
