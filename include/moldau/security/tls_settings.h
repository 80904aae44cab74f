#pragma once
// The parsed ssl.* settings of a listener or a client.

#include <cstdint>
#include <string>
#include <vector>

#include <moldau/security/host.h>

namespace moldau::security {

struct StoreSource {
    std::string setting{};  ///< with its value if that is a path; for messages
    std::vector<std::string> files{};
    std::string pem{};  ///< from the settings themselves
    std::string password{};

    bool is_set() const { return !files.empty() || !pem.empty(); }
    /// Returns all parts as one content.
    Result<std::string> read(const Host& host) const;
    bool operator==(const StoreSource&) const = default;
};

enum class ClientAuth : std::uint8_t { none, requested, required };

struct TlsSettings {
    StoreSource key_store{};
    StoreSource trust_store{};  ///< not set: the system's authorities
    std::string key_password{};
    ClientAuth client_auth = ClientAuth::none;
    std::vector<std::string> protocols{"TLSv1.2", "TLSv1.3"};
    std::vector<std::string> cipher_suites{};  ///< IANA names
    bool verifies_host = true;
    bool allows_dn_changes = false;
    bool allows_san_changes = false;
    bool tries_handshake = false;  ///< before new stores replace the former ones

    bool operator==(const TlsSettings&) const = default;
};

}  // namespace moldau::security
