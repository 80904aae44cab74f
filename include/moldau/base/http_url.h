#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace moldau {

struct HttpUrl {
    std::string origin;  ///< scheme, host and port, in lower case
    std::string host;    ///< in lower case; an IPv6 address has its brackets
    std::string path;    ///< encoded, without a trailing slash

    std::string authority() const { return origin.substr(origin.find("://") + 3); }
};

/// Returns `nullopt` unless the text is http[s]://HOST[:PORT][/PATH], without a user or a query.
std::optional<HttpUrl> parse_http_url(std::string_view text);

}  // namespace moldau
