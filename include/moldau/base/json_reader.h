#pragma once
// Parses JSON with Boost.JSON. Pure.

#include <cstdint>
#include <optional>
#include <string_view>

#include <boost/json/value.hpp>

#include <moldau/base/result.h>

namespace moldau {

/// Accepts 256 levels, and trailing commas, which remain when people remove an entry. Errc::invalid names the line.
Result<boost::json::value> parse_json(std::string_view text);

/// Returns null unless `object` is an object with a member of that name.
const boost::json::value* find_member(const boost::json::value& object, std::string_view name);
/// Likewise with JSON's null, so that calls can be nested.
const boost::json::value& member(const boost::json::value& object, std::string_view name);

/// Return `nullopt` unless `object` is an object with a member of that name and type.
std::optional<std::int64_t> integer_member(const boost::json::value& object, std::string_view name);
std::optional<std::string_view> string_member(const boost::json::value& object, std::string_view name);
/// Likewise, with null for `nullopt`.
const boost::json::array* array_member(const boost::json::value& object, std::string_view name);

}  // namespace moldau
