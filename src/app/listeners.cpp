#include "listeners.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/config/config_def.h>
#include <moldau/config/listeners.h>

namespace moldau::app {
namespace {

using metadata::is_every_address;
using metadata::ListenerAddress;

/// Whether clients will find their way, as far as anyone can know. Empty: no doubt.
std::string doubt_about(const ListenerOptions& listener, const ListenerAddress& told) {
    const std::string& host = listener.advertised.host;
    if (listener.controller) return {};
    if (is_every_address(told.host))
        return fmt::format(
            "clients are told to connect to {}:{} ({}); if they cannot reach that name, set "
            "advertised.listeners={}://<an address that they reach>:{}",
            host, listener.advertised.port, listener.name, listener.name, told.port);
    if (is_every_address(listener.bind.host) && (host == "localhost" || host == "127.0.0.1"))
        return fmt::format(
            "listener {} takes connections from other machines, but tells them to connect to {}: only "
            "clients on this machine can connect",
            listener.name, host);
    return {};
}

std::string doubt_about_port(const ListenerOptions& listener) {
    const std::string& host = listener.advertised.host;
    if (!listener.controller && listener.advertised.port != listener.bind.port)
        return fmt::format(
            "listener {} is on port {}, but clients are told to connect to {}:{}: that port must lead to this broker, "
            "for example by a port mapping, and not to another broker",
            listener.name, listener.bind.port, host, listener.advertised.port);
    return {};
}

}  // namespace

Result<Listeners> listeners_of(const metadata::Properties& properties, const std::function<std::string()>& host_name,
                               const metadata::Endpoint* voter) {
    MOLDAU_TRY(settings, metadata::parse_listeners(properties));
    Listeners result;
    std::string own_name;
    for (const ListenerAddress& each : settings.bound) {
        ListenerOptions listener;
        listener.name = each.name;
        listener.bind = {each.host, each.port};
        if (each.port == 0) {
            MOLDAU_TRY(port, posix::reserve_port(listener.bind));
            listener.bind.port = port.number;
            listener.reserved_port = std::move(port);
        }
        listener.controller = settings.is_controller(each.name);
        ListenerAddress advertised = settings.told(each);
        if (voter != nullptr && voter->name == each.name && is_every_address(advertised.host))
            advertised.host = voter->host;
        if (is_every_address(advertised.host) && own_name.empty()) own_name = host_name();
        listener.advertised = {each.name, is_every_address(advertised.host) ? own_name : advertised.host,
                               advertised.port == 0 ? listener.bind.port : advertised.port, 0};
        for (const std::string& doubt : {doubt_about(listener, advertised), doubt_about_port(listener)})
            if (!doubt.empty()) result.warnings.push_back(doubt);
        result.all.push_back(std::move(listener));
    }
    return result;
}

}  // namespace moldau::app
