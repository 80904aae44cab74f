#pragma once
// An OpenSSL context, and the settings and files that it was made from. Immutable.

#include <openssl/ssl.h>

#include <moldau/security/stores.h>
#include <moldau/security/tls_settings.h>

namespace moldau::tls {

struct Material {
    security::TlsSettings settings;
    std::string digest;  ///< of the stores' contents
    security::Owned<SSL_CTX, SSL_CTX_free> context;
    std::vector<security::Store> identities{};  ///< the keys with their chains; none for a client without a key store
    security::Certificate first_to_expire{};    ///< in those chains, or among their issuers in the trust store

    /// Returns a server's mode for SSL_set_verify().
    int client_verification() const {
        using enum security::ClientAuth;
        if (settings.client_auth == none) return SSL_VERIFY_NONE;
        return SSL_VERIFY_PEER | (settings.client_auth == required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0);
    }
};

}  // namespace moldau::tls
