#include <algorithm>

#include <fmt/format.h>
#include <openssl/x509v3.h>

#include <moldau/security/crypto.h>
#include <moldau/tls/context.h>

#include "identities.h"
#include "material.h"
#include "renewal.h"
#include "stream.h"

namespace moldau::tls {
namespace {

using security::StoreSource;
using security::TlsSettings;

template <class T>
Result<T> about(const StoreSource& source, Result<T> result) {
    if (!result) return fail(Errc::invalid, fmt::format("{}: {}", source.setting, result.error().message));
    return result;
}

Result<> set_protocols_and_ciphers(SSL_CTX* context, const TlsSettings& settings) {
    std::string suites_12;
    std::string suites_13;
    for (const std::string& suite : settings.cipher_suites) {
        // Lists are shared with Java, which knows more suites than OpenSSL.
        const std::string_view name = OPENSSL_cipher_name(suite.c_str());
        if (name != "(NONE)") (suite.contains("_WITH_") ? suites_12 : suites_13) += std::string(name) + ":";
    }
    if (settings.cipher_suites.empty()) {
        suites_12 = "ECDHE+AESGCM:ECDHE+CHACHA20:ECDHE+AES";
        suites_13 = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
    }
    const auto is_enabled = [&settings](std::string_view version) {
        return settings.protocols.empty() || std::ranges::count(settings.protocols, version) > 0;
    };
    const bool has_12 = is_enabled("TLSv1.2") && SSL_CTX_set_cipher_list(context, suites_12.c_str()) == 1;
    const bool has_13 =
        is_enabled("TLSv1.3") && !suites_13.empty() && SSL_CTX_set_ciphersuites(context, suites_13.c_str()) == 1;
    ERR_clear_error();
    if (!has_12 && !has_13)
        return fail(Errc::invalid,
                    "ssl.enabled.protocols and ssl.cipher.suites leave no cipher suite of TLSv1.2 or "
                    "TLSv1.3; suites have names such as TLS_AES_128_GCM_SHA256");
    SSL_CTX_set_min_proto_version(context, has_12 ? TLS1_2_VERSION : TLS1_3_VERSION);
    SSL_CTX_set_max_proto_version(context, has_13 ? TLS1_3_VERSION : TLS1_2_VERSION);
    return {};
}

/// Names the authorities in the request for a client's certificate, so that a client with several can choose.
void name_authorities(SSL_CTX* context, const std::vector<security::Certificate>& trusted) {
    // Java rejects handshake messages above 32 KiB. Without a list, a client sends any certificate.
    constexpr int max_list_bytes = 30'000;
    std::vector<const X509_NAME*> names;
    int bytes = 0;
    for (const security::Certificate& each : trusted) {
        // Clients look for their issuers in the list, also those whose own certificate is trusted.
        names.push_back(X509_check_ca(each.get()) != 0 ? X509_get_subject_name(each.get())
                                                       : X509_get_issuer_name(each.get()));
        bytes += 2 + i2d_X509_NAME(names.back(), nullptr);
        if (bytes > max_list_bytes) return;
    }
    STACK_OF(X509_NAME)* list = sk_X509_NAME_new_null();
    for (const X509_NAME* name : names) sk_X509_NAME_push(list, X509_NAME_dup(name));
    SSL_CTX_set_client_CA_list(context, list);
}

}  // namespace

Result<std::shared_ptr<Context>> Context::open(const TlsSettings& settings, const security::Host& host) {
    auto context = std::make_shared<Context>();
    MOLDAU_CHECK(context->reload(settings, host));
    return context;
}

Result<bool> Context::reload(const TlsSettings& settings, const security::Host& host) {
    MOLDAU_TRY(keys, about(settings.key_store, settings.key_store.read(host)));
    MOLDAU_TRY(trusted, about(settings.trust_store, settings.trust_store.read(host)));
    std::string digest = hash(security::Digest::sha256, keys) + hash(security::Digest::sha256, trusted);
    const std::shared_ptr<const Material> before = material();
    if (before && before->digest == digest && before->settings == settings) return false;

    auto next = std::make_shared<Material>(settings, std::move(digest), nullptr);
    next->context.reset(SSL_CTX_new(TLS_method()));
    SSL_CTX* context = next->context.get();
    if (context == nullptr) return fail(Errc::io, "OpenSSL cannot be initialized: " + security::take_openssl_error());
    // Without resumption each connection is checked against the stores of today.
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_CIPHER_SERVER_PREFERENCE);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(context, 0);
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
    SSL_CTX_set_read_ahead(context, 1);
    // As in Java, any certificate of the trust store ends a chain, not only a root.
    X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);
    MOLDAU_CHECK(set_protocols_and_ciphers(context, settings));
    if (settings.key_store.is_set()) MOLDAU_CHECK(about(settings.key_store, use_key_store(*next, keys)));
    std::vector<security::Certificate> authorities;
    if (settings.trust_store.is_set()) {
        MOLDAU_TRY(store,
                   about(settings.trust_store, security::read_trust_store(trusted, settings.trust_store.password)));
        authorities = std::move(store.certificates);
        for (const security::Certificate& each : authorities)
            X509_STORE_add_cert(SSL_CTX_get_cert_store(context), each.get());
        name_authorities(context, authorities);
    } else {
        SSL_CTX_set_default_verify_paths(context);
    }
    next->first_to_expire = find_first_to_expire(next->identities, authorities);
    if (before) MOLDAU_CHECK(check_renewal(*before, *next, host.wall_time()));
    material_.with([&next](auto& current) { current = std::move(next); });
    return true;
}

std::shared_ptr<const Material> Context::material() const {
    return material_.with([](const auto& current) { return current; });
}

std::optional<OwnCertificate> Context::certificate() const {
    const std::shared_ptr<const Material> current = material();
    if (current->identities.empty()) return std::nullopt;
    const X509* expiring = current->first_to_expire.get();
    return OwnCertificate{.subject = security::subject_of(current->identities.front().certificates.front().get()),
                          .expires_at = security::expiry_of(expiring),
                          .expiring_subject = security::subject_of(expiring),
                          .lifetime_ms = security::lifetime_ms_of(expiring)};
}

std::unique_ptr<runtime::TlsStream> Context::as_server(runtime::Shard& shard, std::unique_ptr<runtime::Stream> stream) {
    return std::make_unique<Stream>(shard, std::move(stream), material(), std::nullopt);
}

std::unique_ptr<runtime::TlsStream> Context::as_client(runtime::Shard& shard, std::unique_ptr<runtime::Stream> stream,
                                                       const std::string& host) {
    return std::make_unique<Stream>(shard, std::move(stream), material(), host);
}

}  // namespace moldau::tls
