#pragma once
// The settings that name HTTP listeners: of monitoring, the schema registry and the console. Pure.

#include <string_view>

#include <moldau/base/result.h>
#include <moldau/config/properties.h>
#include <moldau/runtime/transport.h>

namespace moldau::app {

inline constexpr std::string_view http_listener_key = "moldau.http.listener";
inline constexpr std::string_view registry_listener_key = "moldau.registry.listener";
inline constexpr std::string_view console_listener_key = "moldau.console.listener";

/// `host:port`; an empty host is every address, an IPv6 address stands in brackets. Errors name the key and the value.
Result<runtime::Endpoint> parse_http_listener(std::string_view key, std::string_view value);

}  // namespace moldau::app
