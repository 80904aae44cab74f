#include "proxy_route.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <ranges>

#include <fmt/format.h>

#include <moldau/base/ip_address.h>
#include <moldau/base/text.h>

#include "curl_library.h"

namespace moldau::security {
namespace {

/// In the syntax of no_proxy. Connections to the unspecified addresses reach this machine too.
constexpr std::string_view hosts_of_this_machine = "localhost,127.0.0.0/8,::1,0.0.0.0,::";

struct CallTarget {
    std::string scheme;
    std::string host;
    bool has_login = false;
};

/// Lets libcurl parse the URL, so that this is the host to which it would connect.
CallTarget target_of(const std::string& url) {
    const std::unique_ptr<CURLU, decltype(CurlLibrary::destroy_url)> parsed(curl().create_url(), curl().destroy_url);
    if (curl().set_url(parsed.get(), CURLUPART_URL, url.c_str(), CURLU_GUESS_SCHEME) != CURLUE_OK) return {};
    const auto part = [&parsed](CURLUPart name) {
        char* text = nullptr;
        curl().get_url(parsed.get(), name, &text, 0);
        const std::unique_ptr<char, decltype(CurlLibrary::free_text)> owned(text, curl().free_text);
        return lower_case(text == nullptr ? "" : text);
    };
    return {part(CURLUPART_SCHEME), part(CURLUPART_HOST), !(part(CURLUPART_USER) + part(CURLUPART_PASSWORD)).empty()};
}

std::string first_variable(std::initializer_list<const char*> names) {
    for (const char* name : names)
        if (const char* value = std::getenv(name); value != nullptr && *value != '\0') return value;
    return {};
}

/// Returns the proxy that libcurl finds in the environment, without its login.
std::string proxy_for(std::string_view scheme) {
    const std::string proxy = scheme == "https"
                                  ? first_variable({"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"})
                                  : first_variable({"http_proxy", "all_proxy", "ALL_PROXY"});
    return proxy.substr(proxy.rfind('@') + 1);  // npos + 1 is 0
}

/// `list`: domains, addresses and networks, as in no_proxy.
bool is_listed_host(std::string_view host, std::string list) {
    std::ranges::replace(list, ' ', ',');
    const auto address = IpAddress::parse(host);
    const std::string dotted_host = fmt::format(".{}", trimmed(host, "."));
    return std::ranges::any_of(std::views::split(list, ','), [&](const auto& field) {
        const std::string entry = lower_case(trimmed(std::string_view(field), "."));
        if (!address) return !entry.empty() && dotted_host.ends_with("." + entry);
        const auto range = IpRange::parse(entry);
        return range && range->contains(*address);
    });
}

/// Every form that this program posts asks for a token, and proves the right to it.
bool has_secret(const HttpCall& call) {
    bool is_form = !call.posted.empty();
    for (const auto& [field, value] : call.headers) {
        const std::string name = lower_case(field);
        // A signature of AWS does not reveal its key.
        if (name == "authorization" && !value.starts_with("AWS4-")) return true;
        if (name == "x-amz-security-token") return true;
        if (name == "content-type") is_form = value == "application/x-www-form-urlencoded";
    }
    return is_form;
}

}  // namespace

ProxyRoute choose_proxy_route(const HttpCall& call) {
    const CallTarget target = target_of(call.url);
    const std::string exempt = first_variable({"no_proxy", "NO_PROXY"});
    if (call.avoids_proxy || exempt == "*" || is_listed_host(target.host, std::string(hosts_of_this_machine)))
        return {.no_proxy = "*"};
    const std::string proxy = is_listed_host(target.host, exempt) ? "" : proxy_for(target.scheme);
    const bool has_tls = target.scheme == "https";
    if (!has_tls && (target.has_login || has_secret(call))) {
        const std::string note = fmt::format("not through the proxy {}, which would see the login without TLS", proxy);
        return {.no_proxy = "*", .note = proxy.empty() ? "" : note};
    }
    return {.no_proxy = fmt::format("{},{}", hosts_of_this_machine, exempt),
            .note = proxy.empty() ? "" : "through the proxy " + proxy,
            .is_relayed = !proxy.empty() && !has_tls};
}

}  // namespace moldau::security
