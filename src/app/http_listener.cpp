#include "http_listener.h"

#include <fmt/format.h>

#include <moldau/base/number.h>

namespace moldau::app {

Result<runtime::Endpoint> parse_http_listener(std::string_view key, std::string_view value) {
    const std::size_t colon = value.rfind(':');
    std::string_view host = value.substr(0, colon);
    const bool in_brackets = host.starts_with('[') && host.ends_with(']');
    const auto port =
        colon == std::string_view::npos ? std::nullopt : parse_number<std::uint16_t>(value.substr(colon + 1));
    const int example = key == registry_listener_key ? 8081 : key == console_listener_key ? 8080 : 9644;
    if (!port || (!in_brackets && host.contains(':')) || host.contains('/'))
        return fail(Errc::invalid,
                    fmt::format("{0}={1}: it must be host:port, such as 127.0.0.1:{2}, or :{2} for all addresses", key,
                                value, example));
    if (in_brackets) host = host.substr(1, host.size() - 2);
    return runtime::Endpoint{std::string(host), *port};
}

}  // namespace moldau::app
