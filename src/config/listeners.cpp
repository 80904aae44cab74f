#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/number.h>
#include <moldau/config/config_def.h>
#include <moldau/config/listeners.h>

namespace moldau::metadata {

namespace {

std::string_view value_of(const Properties& properties, std::string_view key) {
    if (const auto found = properties.find(key); found != properties.end()) return found->second;
    const ConfigDef* def = find_broker_config(key);
    return def->default_value == nullptr ? "" : def->default_value;
}

/// "NAME://host:port", the host perhaps empty or an IPv6 address in brackets.
std::optional<ListenerAddress> parse(std::string_view text) {
    const std::size_t scheme = text.find("://");
    const std::size_t colon = text.rfind(':');
    if (scheme == std::string_view::npos || scheme == 0 || colon < scheme + 3) return std::nullopt;
    std::string_view host = text.substr(scheme + 3, colon - scheme - 3);
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    const auto port = parse_number<std::uint16_t>(text.substr(colon + 1));
    if (!port) return std::nullopt;
    return ListenerAddress{upper_case(std::string(text.substr(0, scheme))), std::string(host), *port};
}

Result<std::vector<ListenerAddress>> parse_all(const Properties& properties, std::string_view key) {
    std::vector<ListenerAddress> all;
    std::set<std::string> names;
    for (const std::string& each : parse_list(value_of(properties, key))) {
        auto parsed = parse(each);
        if (!parsed)
            return fail(Errc::invalid,
                        fmt::format("{}: '{}' is not NAME://host:port, e.g. PLAINTEXT://:9092", key, each));
        if (!names.insert(parsed->name).second)
            return fail(Errc::invalid, fmt::format("{}: listener {} is listed twice", key, parsed->name));
        all.push_back(std::move(*parsed));
    }
    return all;
}

bool has(const std::vector<ListenerAddress>& all, std::string_view name) {
    return std::ranges::find(all, name, &ListenerAddress::name) != all.end();
}

constexpr std::array<std::string_view, 4> protocol_names{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};

/// Returns `name` itself if the map has no entry for it.
std::string mapped_protocol(const Properties& properties, const std::string& name) {
    std::string protocol = name;
    for (const std::string& entry : parse_list(value_of(properties, "listener.security.protocol.map"))) {
        const std::size_t colon = entry.find(':');
        if (colon != std::string::npos && upper_case(std::string(trimmed(entry.substr(0, colon)))) == name)
            protocol = upper_case(std::string(trimmed(entry.substr(colon + 1))));
    }
    return protocol;
}

}  // namespace

std::optional<SecurityProtocol> parse_security_protocol(std::string_view name) {
    const auto found = std::ranges::find(protocol_names, upper_case(std::string(name)));
    if (found == protocol_names.end()) return std::nullopt;
    return static_cast<SecurityProtocol>(found - protocol_names.begin());
}

std::string_view name_of(SecurityProtocol protocol) {
    return protocol_names.at(static_cast<std::size_t>(protocol));
}

Result<SecurityProtocol> protocol_of(const Properties& properties, const ListenerSettings& listeners,
                                     const std::string& name) {
    const std::string mapped = mapped_protocol(properties, name);
    if (const auto protocol = parse_security_protocol(mapped)) return *protocol;
    if (mapped != name)
        return fail(Errc::invalid, fmt::format("listener.security.protocol.map: {} is none of {}", mapped,
                                               fmt::join(protocol_names, ", ")));
    const bool is_any_secured = std::ranges::any_of(listeners.bound, [&](const ListenerAddress& each) {
        return parse_security_protocol(mapped_protocol(properties, each.name)) > SecurityProtocol::plaintext;
    });
    if (listeners.is_controller(name) && !is_any_secured) return SecurityProtocol::plaintext;
    return fail(Errc::invalid,
                fmt::format("listeners: {0} is no security protocol; map it to one with "
                            "listener.security.protocol.map={0}:{1}, in addition to the existing entries",
                            name, is_any_secured ? "SASL_SSL" : "PLAINTEXT"));
}

const ListenerAddress& ListenerSettings::told(const ListenerAddress& listener) const {
    const auto found = std::ranges::find(advertised, listener.name, &ListenerAddress::name);
    return found == advertised.end() ? listener : *found;
}

bool ListenerSettings::is_controller(std::string_view name) const {
    return std::ranges::count(controllers, name) > 0;
}

Result<ListenerSettings> parse_listeners(const Properties& properties) {
    ListenerSettings settings;
    MOLDAU_TRY(bound, parse_all(properties, "listeners"));
    MOLDAU_TRY(advertised, parse_all(properties, "advertised.listeners"));
    for (const ListenerAddress& each : advertised) {
        if (!has(bound, each.name))
            return fail(Errc::invalid,
                        fmt::format("advertised.listeners: there is no listener {} in listeners", each.name));
        if (!each.host.empty() && is_every_address(each.host))
            return fail(Errc::invalid, fmt::format("advertised.listeners: {} is no address that a client can connect "
                                                   "to; name this host or one of its addresses",
                                                   each.host));
    }
    for (const std::string& each : parse_list(value_of(properties, "controller.listener.names")))
        settings.controllers.push_back(upper_case(each));
    if (settings.controllers.empty())
        return fail(Errc::invalid,
                    "controller.listener.names is not set; it names the listener over which nodes reach the "
                    "controllers, e.g. CONTROLLER");
    const std::vector<std::string> roles = parse_list(value_of(properties, "process.roles"));
    const bool is_broker_alone = roles == std::vector<std::string>{"broker"};
    for (const std::string& each : settings.controllers) {
        if (is_broker_alone && has(bound, each))
            return fail(Errc::invalid,
                        fmt::format("listeners: {} is the controllers' listener, but process.roles=broker "
                                    "makes this node no controller; remove it from listeners",
                                    each));
        if (!is_broker_alone && !has(bound, each))
            return fail(Errc::invalid, fmt::format("controller.listener.names: there is no listener {0} in listeners, "
                                                   "e.g. listeners=PLAINTEXT://:9092,{0}://:9093",
                                                   each));
    }
    settings.bound = std::move(bound);
    settings.advertised = std::move(advertised);
    return settings;
}

bool is_every_address(std::string_view host) {
    return host.empty() || host == "0.0.0.0" || host == "::";
}

}  // namespace moldau::metadata
