#include "service_security.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <unistd.h>

#include <fmt/format.h>

#include <moldau/config/config_def.h>
#include <moldau/http/server.h>
#include <moldau/runtime/endpoint_text.h>

namespace moldau::app {
namespace {

using security::ClientAuth;

struct Protection {
    bool has_login = false;
    bool has_tls = false;
    ClientAuth client_auth = ClientAuth::none;

    std::string_view description() const {
        if (has_login) return has_tls ? "a login over TLS" : "a login without TLS";
        if (client_auth == ClientAuth::required) return "TLS with client certificates";
        return has_tls ? "TLS, open to all" : "open to all";
    }
};

Protection protection_of(const std::string& listener, const BrokerOptions& options,
                         const security::NodeSettings& settings) {
    const security::ListenerSecurity* secured = settings.find(listener);
    if (secured == nullptr) return {};
    Protection protection{.has_login = has_sasl(secured->protocol), .has_tls = has_tls(secured->protocol)};
    if (protection.has_tls)
        if (const auto tls = security::read_listener_tls(options.node.file, listener, *secured))
            protection.client_auth = tls->client_auth;
    return protection;
}

/// Prefers logins to client certificates, and those to TLS alone, so that a service is no way around them. Among
/// secured listeners it prefers those for clients. Among the others it prefers the one between brokers, whose addresses
/// this node is sure to reach.
std::string best_secured_listener(const BrokerOptions& options, const security::NodeSettings& settings) {
    const auto rank = [&](const ListenerOptions& listener) {
        const Protection protection = protection_of(listener.name, options, settings);
        const bool is_secured = protection.has_login || protection.has_tls;
        const bool is_between_brokers = listener.name == options.node.inter_broker_listener;
        // With a login, a certificate names no user.
        return std::tuple(!listener.controller, protection.has_login,
                          protection.has_login ? ClientAuth::none : protection.client_auth, protection.has_tls,
                          is_between_brokers != is_secured);
    };
    return std::ranges::max_element(options.listeners.all, {}, rank)->name;
}

void warn_about_console(BrokerOptions& options, const security::NodeSettings& settings) {
    const ServiceOptions& console = options.console;
    const Protection protection = protection_of(console.security, options, settings);
    if (protection.client_auth == ClientAuth::required) {
        options.warnings.push_back(
            fmt::format("the console cannot use listener {}, because it has no client certificate; "
                        "moldau.console.security names another listener",
                        console.security));
    } else if (!protection.has_login && console.listener->host != "localhost" &&
               !http::is_loopback(console.listener->host)) {
        options.warnings.push_back(fmt::format(
            "the console at {} has no login: anyone who reaches the port may {}{}. Bind it to 127.0.0.1, or name a "
            "listener with SASL in moldau.console.security",
            runtime::to_text(*console.listener),
            options.is_console_read_only ? "read records" : "read records and delete topics",
            settings.acls.is_enforced ? ", as far as the ACLs allow it to User:ANONYMOUS" : ""));
    }
}

}  // namespace

void choose_service_listeners(BrokerOptions& options, security::NodeSettings& settings) {
    const bool has_choice = std::ranges::count(options.listeners.all, false, &ListenerOptions::controller) > 1;
    const auto choose = [&](std::string_view name, std::string_view key, const HttpOptions& service,
                            std::string& listener) {
        if (!service.listener || !listener.empty()) return;
        listener = best_secured_listener(options, settings);
        if (has_choice)
            options.notes.push_back(
                fmt::format("{} shares the security of listener {} ({}), the best secured one; {} names another", name,
                            listener, protection_of(listener, options, settings).description(), key));
    };
    choose("/metrics", "moldau.http.security", options.http, settings.http_listener);
    choose("the registry", "moldau.registry.security", options.registry, options.registry.security);
    choose("the console", "moldau.console.security", options.console, options.console.security);
    if (options.console.listener) warn_about_console(options, settings);
}

std::vector<std::string> own_host_names(const BrokerOptions& options) {
    std::vector<std::string> names;
    if (const auto allowed = options.node.file.find("moldau.http.allowed.hosts"); allowed != options.node.file.end())
        names = metadata::parse_list(allowed->second);
    for (const ListenerOptions& listener : options.listeners.all)
        names.insert(names.end(), {listener.bind.host, listener.advertised.host});
    for (const auto& listener : {options.http.listener, options.registry.listener, options.console.listener})
        if (listener) names.push_back(listener->host);
    std::array<char, 256> machine{};
    if (::gethostname(machine.data(), machine.size() - 1) == 0) names.emplace_back(machine.data());
    return names;
}

}  // namespace moldau::app
