#include "json_members.h"

#include <utility>

namespace moldau::iceberg {

std::span<const JsonValue> elements_of(const JsonValue& object, std::string_view name) {
    const boost::json::array* array = array_member(object, name);
    if (array == nullptr) return {};
    return {array->begin(), array->end()};
}

std::span<const boost::json::key_value_pair> object_member(const JsonValue& object, std::string_view name) {
    const boost::json::object* members = member(object, name).if_object();
    if (members == nullptr) return {};
    return {members->begin(), members->end()};
}

std::optional<std::int32_t> id_member(const JsonValue& object, std::string_view name) {
    const std::optional<std::int64_t> number = integer_member(object, name);
    if (!number || *number < 0 || !std::in_range<std::int32_t>(*number)) return std::nullopt;
    return static_cast<std::int32_t>(*number);
}

}  // namespace moldau::iceberg
