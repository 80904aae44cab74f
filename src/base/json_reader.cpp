#include <algorithm>

#include <boost/json/src.hpp>  // compiles the library
#include <fmt/format.h>

#include <moldau/base/json_reader.h>

namespace moldau {

const boost::json::value* find_member(const boost::json::value& object, std::string_view name) {
    return object.is_object() ? object.get_object().if_contains(name) : nullptr;
}

const boost::json::value& member(const boost::json::value& object, std::string_view name) {
    static const boost::json::value null;
    const boost::json::value* found = find_member(object, name);
    return found != nullptr ? *found : null;
}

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
    const std::int64_t* number = member(object, name).if_int64();
    return number != nullptr ? std::optional(*number) : std::nullopt;
}

std::optional<std::string_view> string_member(const boost::json::value& object, std::string_view name) {
    const boost::json::string* text = member(object, name).if_string();
    return text != nullptr ? std::optional<std::string_view>(*text) : std::nullopt;
}

const boost::json::array* array_member(const boost::json::value& object, std::string_view name) {
    return member(object, name).if_array();
}

}  // namespace moldau
