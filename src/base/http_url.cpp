#include <re2/re2.h>

#include <moldau/base/http_url.h>
#include <moldau/base/text.h>

namespace moldau {

std::optional<HttpUrl> parse_http_url(std::string_view text) {
    static const RE2 syntax(R"(((?i:https?)://([\w.-]+|\[[\w:.%-]+\])(?::\d*)?)(/[\w!$%&'()*+,./:;=@~-]*)?)",
                            RE2::Latin1);
    while (text.ends_with('/')) text.remove_suffix(1);
    std::string origin, host, path;
    if (!RE2::FullMatch(std::string(text), syntax, &origin, &host, &path)) return std::nullopt;
    return HttpUrl{lower_case(origin), lower_case(host), std::move(path)};
}

}  // namespace moldau
