#pragma once
// Reads JSON of unknown shape without exceptions. Pure.

#include <span>
#include <string_view>

#include <moldau/base/json_reader.h>

namespace moldau::iceberg {

using JsonValue = boost::json::value;

/// These return nothing if the member is missing or of another type.
std::span<const JsonValue> elements_of(const JsonValue& object, std::string_view name);
std::span<const boost::json::key_value_pair> object_member(const JsonValue& object, std::string_view name);
std::optional<std::int32_t> id_member(const JsonValue& object, std::string_view name);

}  // namespace moldau::iceberg
