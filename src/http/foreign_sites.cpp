#include "foreign_sites.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/ip_address.h>
#include <moldau/http/server.h>

namespace moldau::http {
namespace {

/// Over plain HTTP a browser sends neither Origin nor Sec-Fetch-Site with a read from the page's own host. A page can
/// replace the values of User-Agent and Accept-Language there, but cannot remove the latter or add a Sec- header.
bool is_from_browser(const Request& request) {
    if (request.header("origin") || request.header("sec-fetch-site")) return true;
    // Node's fetch() sends Accept-Language, and this header without Sec-Fetch-Site.
    if (request.header("sec-fetch-mode")) return false;
    const std::string_view agent = request.header("user-agent").value_or("");
    return request.header("accept-language") || (agent.starts_with("Mozilla/") && !agent.contains("PowerShell"));
}

std::string without_port(std::string_view authority) {
    const std::size_t end = authority.starts_with('[') ? authority.find(']') + 1 : authority.find(':');
    return lower_case(authority.substr(0, end));
}

/// Public DNS has none of these names. Other machines of the network can claim all but localhost, so these do not count
/// for a listener that those machines cannot reach.
bool is_local_name(std::string_view host, bool is_on_loopback) {
    if (host == "localhost" || host.ends_with(".localhost")) return true;
    if (is_on_loopback || host.empty()) return false;
    return !host.contains('.') || host.ends_with(".local") || host.ends_with(".internal") ||
           host.ends_with(".home.arpa");
}

bool is_named_by(std::string_view host, std::string_view name) {
    const std::string pattern = without_port(name);
    if (pattern == "*" || pattern.starts_with("*.")) return host.ends_with(pattern.substr(1));
    return !host.empty() && host == pattern;
}

bool has_own_origin(const Request& request) {
    // A page cannot set this header. Browsers send it over HTTPS and to localhost, and it survives proxies.
    if (const auto site = request.header("sec-fetch-site")) return *site == "same-origin" || *site == "none";
    const auto origin = request.header("origin");
    if (!origin) return true;
    const std::size_t scheme_end = origin->find("://");
    if (scheme_end == std::string_view::npos) return false;
    const std::string authority = lower_case(origin->substr(scheme_end + 3));
    const auto equals = [&](std::string_view name) { return request.header(name).transform(lower_case) == authority; };
    return equals("host") || equals("x-forwarded-host");
}

}  // namespace

bool is_loopback(std::string_view address) {
    const auto parsed = IpAddress::parse(address);
    return parsed && (IpRange::parse("127.0.0.0/8")->contains(*parsed) || parsed == IpAddress::parse("::1"));
}

std::optional<std::string> foreign_host_problem(const Request& request, std::span<const std::string> names,
                                                bool is_on_loopback) {
    const auto authority = request.header("host");
    if (!authority || !is_from_browser(request)) return std::nullopt;
    const std::string host = without_port(*authority);
    if (IpAddress::parse(host) || is_local_name(host, is_on_loopback) ||
        std::ranges::any_of(names, [&host](const std::string& name) { return is_named_by(host, name); }))
        return std::nullopt;
    return fmt::format(
        "This listener has neither TLS nor a login, so it does not serve browsers under the name '{}'. Use its "
        "address, "
        "or add the name to moldau.http.allowed.hosts if it is yours.",
        host);
}

std::optional<std::string> foreign_origin_problem(const Request& request) {
    if (request.method == Method::get || request.method == Method::head || has_own_origin(request)) return std::nullopt;
    return fmt::format("Changes from pages of another site ({}) are rejected.",
                       request.header("origin").value_or("unknown"));
}

}  // namespace moldau::http
