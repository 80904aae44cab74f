#pragma once
// The listeners that a server.properties names, as Kafka reads them: where a node listens, what it tells others, and
// which of them controllers talk over. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/base/text.h>
#include <moldau/config/properties.h>

namespace moldau::metadata {

struct ListenerAddress {
    std::string name;  ///< in upper case, however it is written
    std::string host;  ///< empty: every address
    std::uint16_t port = 0;

    friend bool operator==(const ListenerAddress&, const ListenerAddress&) = default;
};

struct ListenerSettings {
    std::vector<ListenerAddress> bound;       ///< listeners; Kafka's default where it is not set
    std::vector<ListenerAddress> advertised;  ///< advertised.listeners; each is one of those bound
    std::vector<std::string> controllers;     ///< controller.listener.names; those bound, if the node is a controller

    /// What others are told of a listener: its own address where none is advertised.
    const ListenerAddress& told(const ListenerAddress& listener) const;
    bool is_controller(std::string_view name) const;
};

/// Errc::invalid names the key, the value and what to do.
Result<ListenerSettings> parse_listeners(const Properties& properties);

/// With the numbers that nodes register.
enum class SecurityProtocol : std::uint8_t { plaintext, ssl, sasl_plaintext, sasl_ssl };

/// Accepts the name in any case.
std::optional<SecurityProtocol> parse_security_protocol(std::string_view name);
std::string_view name_of(SecurityProtocol protocol);
inline bool has_tls(SecurityProtocol protocol) {
    return protocol == SecurityProtocol::ssl || protocol == SecurityProtocol::sasl_ssl;
}
inline bool has_sasl(SecurityProtocol protocol) {
    return protocol == SecurityProtocol::sasl_plaintext || protocol == SecurityProtocol::sasl_ssl;
}

/// Returns the protocol that listener.security.protocol.map or its own name gives a listener. A controller's listener
/// defaults to PLAINTEXT, but only if no other listener is secured.
Result<SecurityProtocol> protocol_of(const Properties& properties, const ListenerSettings& listeners,
                                     const std::string& name);

/// Whether a listener on `host` takes connections to any address of the machine, so that nobody else can use it.
bool is_every_address(std::string_view host);

}  // namespace moldau::metadata
