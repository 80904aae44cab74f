#pragma once
// A node's security settings from server.properties. A setting that cannot be honoured is an error.

#include <map>
#include <set>
#include <string>

#include <moldau/config/listeners.h>
#include <moldau/security/name_rules.h>
#include <moldau/security/sasl.h>
#include <moldau/security/tls_settings.h>

namespace moldau::security {

using metadata::SecurityProtocol;

/// The scraper's name. It may read /metrics, and is unknown everywhere else.
inline constexpr std::string_view metrics_user = "metrics";

struct ListenerSecurity {
    SecurityProtocol protocol = SecurityProtocol::plaintext;
    bool is_served = true;  ///< false: this node only connects to it
    bool is_between_nodes = false;
    NameRules certificate_rules{};
    std::map<std::string, std::shared_ptr<ServerMechanism>, std::less<>> mechanisms{};
    std::map<std::string, std::int64_t> max_session_ms{};  ///< by mechanism; 0: no limit
    std::shared_ptr<ClientMechanism> login{};              ///< of this node, if it connects to the listener of others
    std::string own_principal{};                           ///< of `login`, if that has a password
};

struct AclSettings {
    bool is_enforced = false;
    std::set<std::string, std::less<>> super_users{};
    bool allows_unprotected = false;
};

struct NodeSettings {
    std::map<std::string, ListenerSecurity, std::less<>> listeners{};  ///< only the secured ones
    std::string http_listener{};     ///< whose security /metrics shares; empty until the program has chosen one
    std::string metrics_password{};  ///< of `metrics_user`; empty: there is no such user
    AclSettings acls{};
    std::string token_secret{};  ///< empty: there are no delegation tokens
    std::string audit_file{};
    std::int64_t failure_delay_ms = 100;

    /// Returns null for a listener without security.
    const ListenerSecurity* find(std::string_view listener) const;
};

/// This node reaches others over `broker_listener`, which may be empty, and `controller_listener`. Reads JAAS
/// files, keytabs and the keys of an OAuth provider. Requires: metadata::check_supported() has accepted `file`.
Result<NodeSettings> read_node_settings(const Properties& file, const std::string& broker_listener,
                                        const std::string& controller_listener, const Host& host);

/// Returns a listener's TLS settings, which are read again while the node runs.
Result<TlsSettings> read_listener_tls(const Properties& properties, const std::string& name,
                                      const ListenerSecurity& listener);

/// Returns the value of -D<name>= in KAFKA_OPTS, or an empty text.
std::string java_property(const Host& host, std::string_view name);

}  // namespace moldau::security
