#include "foreign_sites.h"

#include <fmt/format.h>

#include <moldau/base/ip_address.h>

namespace moldau::http {
namespace {

bool is_local_host(std::string_view authority, std::string_view local_name) {
    const std::size_t end = authority.starts_with('[') ? authority.find(']') + 1 : authority.find(':');
    const std::string host = lower_case(authority.substr(0, end));
    return IpAddress::parse(host) || host == "localhost" || host.ends_with(".localhost") ||
           host == lower_case(local_name);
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

std::optional<std::string> foreign_site_problem(const Request& request, const std::optional<std::string>& local_name) {
    const auto host = request.header("host");
    if (local_name && host && !is_local_host(*host, *local_name))
        return fmt::format(
            "This listener is on a loopback address and rejects the host '{}'. Use localhost or an IP address. A proxy "
            "must send such a Host header, and may pass the original in X-Forwarded-Host.",
            *host);
    if (request.method == Method::get || request.method == Method::head || has_own_origin(request)) return std::nullopt;
    return fmt::format("Changes from pages of another site ({}) are rejected.",
                       request.header("origin").value_or("unknown"));
}

}  // namespace moldau::http
