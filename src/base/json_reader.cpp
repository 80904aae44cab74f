#include <algorithm>

#include <boost/json/src.hpp>  // compiles the library
#include <fmt/format.h>

#include <moldau/base/json_reader.h>

namespace moldau {
namespace {

const boost::json::value* find_member(const boost::json::value& object, std::string_view name) {
    return object.is_object() ? object.get_object().if_contains(name) : nullptr;
}

}  // namespace

Result<boost::json::value> parse_json(std::string_view text) {
    boost::json::parse_options options;
    options.allow_trailing_commas = true;
    options.max_depth = 256;
    boost::json::parser parser({}, options);
    boost::system::error_code error;
    const std::size_t read = parser.write(text.data(), text.size(), error);
    if (!error) return parser.release();
    const auto line = std::ranges::count(text.substr(0, read), '\n') + 1;
    return fail(Errc::invalid, fmt::format("line {}: this is not JSON: {}", line, error.message()));
}

std::optional<std::int64_t> integer_member(const boost::json::value& object, std::string_view name) {
    const boost::json::value* member = find_member(object, name);
    return member != nullptr && member->is_int64() ? std::optional(member->get_int64()) : std::nullopt;
}

std::optional<std::string_view> string_member(const boost::json::value& object, std::string_view name) {
    const boost::json::value* member = find_member(object, name);
    if (member == nullptr || !member->is_string()) return std::nullopt;
    return std::string_view(member->get_string());
}

const boost::json::array* array_member(const boost::json::value& object, std::string_view name) {
    const boost::json::value* member = find_member(object, name);
    return member != nullptr ? member->if_array() : nullptr;
}

}  // namespace moldau
