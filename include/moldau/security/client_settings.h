#pragma once
// The file of --command-config: the security settings of a client, by Java's names or librdkafka's.

#include <memory>
#include <optional>
#include <string>

#include <moldau/config/listeners.h>
#include <moldau/security/sasl.h>
#include <moldau/security/tls_settings.h>

namespace moldau::security {

/// For a schema registry, by the names of Confluent's clients.
struct RegistrySettings {
    std::string url{};
    std::string user_info{};  ///< user:password
    std::string bearer_token{};
};

struct ClientSettings {
    metadata::SecurityProtocol protocol = metadata::SecurityProtocol::plaintext;
    std::optional<TlsSettings> tls{};
    std::shared_ptr<ClientMechanism> login{};
    std::string user{};  ///< if the mechanism is PLAIN or SCRAM
    std::string password{};
    std::string bootstrap_servers{};
    RegistrySettings registry{};
};

/// Ignores settings that have nothing to do with security. Unknown ones that have, and conflicts, are errors.
Result<ClientSettings> read_client_settings(std::string_view file_content, const Host& host);

}  // namespace moldau::security
