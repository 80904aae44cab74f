#include "identities.h"

#include <algorithm>

#include <openssl/x509v3.h>

namespace moldau::tls {
namespace {

using security::Certificate;
using security::Store;

bool has_issuer_among(const Store& identity, const STACK_OF(X509_NAME) * names) {
    for (int i = 0; i < sk_X509_NAME_num(names); ++i)
        for (const Certificate& certificate : identity.certificates)
            if (X509_NAME_cmp(X509_get_issuer_name(certificate.get()), sk_X509_NAME_value(names, i)) == 0) return true;
    return false;
}

bool suits(const Store& identity, const SSL* ssl) {
    const bool is_server = SSL_is_server(ssl) == 1;
    const int purpose = is_server ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT;
    if (X509_check_purpose(identity.certificates.front().get(), purpose, 0) != 1) return false;
    const STACK_OF(X509_NAME)* authorities = SSL_get0_peer_CA_list(ssl);
    return is_server || sk_X509_NAME_num(authorities) <= 0 || has_issuer_among(identity, authorities);
}

/// OpenSSL holds one key of each type, and takes the one that the peer can verify. Of one type, the first key of the
/// store wins. If none suits, the first key stays.
int choose_identities(SSL* ssl, void* material) {
    const std::vector<Store>& identities = static_cast<const Material*>(material)->identities;
    bool is_cleared = false;
    for (auto identity = identities.rbegin(); identity != identities.rend(); ++identity) {
        if (!suits(*identity, ssl)) continue;
        if (!std::exchange(is_cleared, true)) SSL_certs_clear(ssl);
        if (SSL_use_cert_and_key(ssl, identity->certificates.front().get(), identity->key.get(), nullptr, 1) != 1)
            continue;
        for (std::size_t i = 1; i < identity->certificates.size(); ++i)
            SSL_add1_chain_cert(ssl, identity->certificates[i].get());
    }
    ERR_clear_error();
    return 1;
}

bool has_expired(const Store& identity) {
    return X509_cmp_current_time(X509_get0_notAfter(identity.certificates.front().get())) < 0;
}

}  // namespace

Result<> use_key_store(Material& material, std::string_view content) {
    const security::TlsSettings& settings = material.settings;
    MOLDAU_TRY(identities, security::read_all_keys(content, settings.key_store.password, settings.key_password));
    if (!std::ranges::all_of(identities, has_expired)) std::erase_if(identities, has_expired);
    material.identities = std::move(identities);

    SSL_CTX* context = material.context.get();
    const Store& first = material.identities.front();
    bool is_used = SSL_CTX_use_certificate(context, first.certificates.front().get()) == 1 &&
                   SSL_CTX_use_PrivateKey(context, first.key.get()) == 1;
    for (std::size_t i = 1; i < first.certificates.size(); ++i)
        is_used = is_used && SSL_CTX_add1_chain_cert(context, first.certificates[i].get()) == 1;
    if (!is_used) return fail(Errc::invalid, "OpenSSL rejects the certificate: " + security::take_openssl_error());
    if (material.identities.size() > 1) SSL_CTX_set_cert_cb(context, choose_identities, &material);
    return {};
}

Certificate find_first_to_expire(const std::vector<Store>& identities, const std::vector<Certificate>& trusted) {
    Certificate first;
    // Returns whether the chain reaches a root. A root that was renewed with its key is followed by its old
    // certificate, which does not count.
    const auto consider = [&first](const std::vector<Certificate>& chain) {
        for (const Certificate& each : chain) {
            if (!first || security::expiry_of(each.get()) < security::expiry_of(first.get()))
                first.reset(X509_dup(each.get()));
            if (X509_self_signed(each.get(), 0) == 1) return true;
        }
        return false;
    };
    for (const Store& identity : identities)
        if (!consider(identity.certificates))
            consider(security::with_issuers(identity.certificates.back().get(), trusted));
    return first;
}

}  // namespace moldau::tls
