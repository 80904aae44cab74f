#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/percent_encoding.h>
#include <moldau/http/message.h>

namespace moldau::http {
namespace {

/// Removes the text up to the first `separator`, and that, from `rest`. Returns the text.
std::string_view take_until(std::string_view& rest, char separator) {
    const std::size_t end = std::min(rest.find(separator), rest.size());
    const std::string_view first = rest.substr(0, end);
    rest.remove_prefix(std::min(end + 1, rest.size()));
    return first;
}

std::string form_decoded(std::string_view text) {
    std::string spaced(text);
    std::ranges::replace(spaced, '+', ' ');
    return percent_decoded(spaced);
}

}  // namespace

std::string_view name_of(Method method) {
    static constexpr std::string_view names[] = {"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "OTHER"};
    return names[static_cast<std::size_t>(method)];
}

std::optional<std::string_view> find_field(const Fields& fields, std::string_view name) {
    for (const auto& [key, value] : fields)
        if (key == name) return value;
    return std::nullopt;
}

void Request::set_target(std::string_view target) {
    path = take_until(target, '?');
    query.clear();
    while (!target.empty()) {
        std::string_view pair = take_until(target, '&');
        const std::string_view name = take_until(pair, '=');
        if (!name.empty()) query.emplace_back(form_decoded(name), form_decoded(pair));
    }
}

std::optional<std::string_view> Request::cookie(std::string_view name) const {
    for (std::string_view rest = header("cookie").value_or(""); !rest.empty();) {
        std::string_view pair = take_until(rest, ';');
        while (pair.starts_with(' ')) pair.remove_prefix(1);
        if (take_until(pair, '=') == name) return pair;
    }
    return std::nullopt;
}

std::optional<Fields> match_path(std::string_view pattern, std::string_view path) {
    if (path.empty()) return std::nullopt;
    Fields parameters;
    while (!pattern.empty() && !path.empty()) {
        const std::string_view expected = take_until(pattern, '/');
        const std::string_view segment = take_until(path, '/');
        if (expected.starts_with('{') && !segment.empty()) {
            parameters.emplace_back(expected.substr(1, expected.size() - 2), percent_decoded(segment));
        } else if (expected != segment) {
            return std::nullopt;
        }
    }
    if (!pattern.empty() || !path.empty()) return std::nullopt;
    return parameters;
}

Response ask_for_login(Response response) {
    response.status = 401;
    response.headers.emplace_back("WWW-Authenticate", R"(Basic realm="moldau", charset="UTF-8")");
    return response;
}

}  // namespace moldau::http
