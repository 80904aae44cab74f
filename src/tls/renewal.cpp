#include "renewal.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/utc.h>

namespace moldau::tls {
namespace {

/// ACLs name the subject, and peers check the host names.
Result<> check_successor(const X509* before, const X509* after, const security::TlsSettings& settings, Timestamp now) {
    if (X509_cmp(before, after) == 0) return {};
    if (security::expiry_of(after) < now)
        return fail(Errc::invalid, fmt::format("the certificate expired at {}", utc(security::expiry_of(after))));
    if (!settings.allows_dn_changes && security::subject_of(before) != security::subject_of(after))
        return fail(Errc::invalid,
                    fmt::format("the certificate is for '{}' instead of '{}'; restart the node, or start "
                                "it with ssl.allow.dn.changes=true",
                                security::subject_of(after), security::subject_of(before)));
    const std::vector<std::string> hosts = security::hosts_of(after);
    for (const std::string& host : security::hosts_of(before))
        if (!settings.allows_san_changes && std::ranges::count(hosts, host) == 0)
            return fail(Errc::invalid, fmt::format("the certificate lacks the host {}; restart the node, or start it "
                                                   "with ssl.allow.san.changes=true",
                                                   host));
    return {};
}

/// Each new certificate must be able to follow one of the former ones.
Result<> check_identities(const Material& before, const Material& after, Timestamp now) {
    if (before.identities.empty()) return {};
    if (after.identities.empty()) return fail(Errc::invalid, "a key store cannot be removed while the node runs");
    for (const security::Store& identity : after.identities) {
        const auto follows = [&](const security::Store& former) {
            return check_successor(former.certificates.front().get(), identity.certificates.front().get(),
                                   after.settings, now);
        };
        if (std::ranges::none_of(before.identities, [&](const auto& former) { return follows(former).has_value(); }))
            return follows(before.identities.front());
    }
    return {};
}

/// Shakes hands in memory. Host names are not verified.
Result<> try_handshake(const Material& client, const Material& server) {
    const security::Owned<SSL, SSL_free> connecting(SSL_new(client.context.get()));
    const security::Owned<SSL, SSL_free> accepting(SSL_new(server.context.get()));
    BIO* client_end = nullptr;
    BIO* server_end = nullptr;
    if (!connecting || !accepting || BIO_new_bio_pair(&client_end, 0, &server_end, 0) != 1)
        return fail(Errc::io, "OpenSSL: " + security::take_openssl_error());
    SSL_set_bio(connecting.get(), client_end, client_end);
    SSL_set_bio(accepting.get(), server_end, server_end);
    SSL_set_verify(connecting.get(), SSL_VERIFY_PEER, nullptr);
    SSL_set_verify(accepting.get(), server.client_verification(), nullptr);
    SSL_set_connect_state(connecting.get());
    SSL_set_accept_state(accepting.get());

    // A round moves up to 17 KiB each way, and OpenSSL takes chains of up to 100 KiB.
    constexpr int max_rounds = 32;
    for (int round = 0; round < max_rounds; ++round) {
        bool is_complete = true;
        for (SSL* side : {connecting.get(), accepting.get()}) {
            ERR_clear_error();
            const int status = SSL_do_handshake(side);
            if (status == 1) continue;
            is_complete = false;
            const int error = SSL_get_error(side, status);
            if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) continue;
            const std::string reason = security::take_openssl_error();
            const long verdict = SSL_get_verify_result(side);
            return fail(Errc::invalid, verdict == X509_V_OK ? reason : X509_verify_cert_error_string(verdict));
        }
        if (is_complete) return {};
    }
    return fail(Errc::invalid, "the handshake does not end");
}

/// The former stores stand for the nodes that have not renewed theirs yet.
Result<> check_handshakes(const Material& before, const Material& after) {
    // Stores that fail with themselves, as after their expiry, say nothing about the other nodes and must not stay.
    if (!try_handshake(before, before)) return {};
    const auto check = [](const Material& client, const Material& server, std::string_view pairing) -> Result<> {
        const Result<> tried = try_handshake(client, server);
        if (tried) return {};
        return fail(Errc::invalid,
                    fmt::format("a trial handshake {} fails: {}. If the authority is new, put the former key store "
                                "back until all nodes have reloaded a trust store with it. A restart skips this trial, "
                                "and so does moldau.ssl.reload.handshake=false",
                                pairing, tried.error().message));
    };
    MOLDAU_CHECK(check(before, after, "from the former stores to the new ones"));
    MOLDAU_CHECK(check(after, before, "from the new stores to the former ones"));
    return check(after, after, "between two nodes with the new stores");
}

}  // namespace

Result<> check_renewal(const Material& before, const Material& after, Timestamp now) {
    if (Result<> checked = check_identities(before, after, now); !checked)
        return std::unexpected(std::move(checked).error().within(after.settings.key_store.setting));
    return after.settings.tries_handshake ? check_handshakes(before, after) : Result<>();
}

}  // namespace moldau::tls
