// Logins at the HTTP listener: by certificate, by Basic for the users of PLAIN and SCRAM, or by a Bearer token.

#include <moldau/base/base64.h>
#include <moldau/base/log.h>
#include <moldau/base/text.h>
#include <moldau/metadata/acl.h>
#include <moldau/security/crypto.h>
#include <moldau/security/oauth.h>

#include "login.h"

namespace moldau::api {
namespace {

using security::Identity;

/// Lets a client's mechanism log in at the server's, in this process.
Result<Identity> converse(security::ClientMechanism& client, security::ServerMechanism& server,
                          const security::ScramLookup& lookup) {
    const auto login = client.begin("");
    const auto check = server.begin(lookup);
    for (std::string challenge;;) {
        MOLDAU_TRY(message, login->respond(challenge));
        MOLDAU_TRY(step, check->evaluate(message.value_or("")));
        if (step.identity) return std::move(*step.identity);
        challenge = std::move(step.challenge);
    }
}

Result<Identity> check_bearer(security::ServerMechanism& server, std::string_view token, std::string& claimed_user) {
    const auto check = server.begin({});
    MOLDAU_TRY(step, check->evaluate(security::bearer_message(token)));
    claimed_user = check->user();
    if (step.identity) return std::move(*step.identity);
    return std::unexpected(check->evaluate("\x01").error());
}

/// Sets `mechanism` to the last one that was tried, and `claimed_user` to the name in the header.
Result<Identity> check_authorization(const security::ListenerSecurity& listener, std::string_view header,
                                     const security::ScramLookup& lookup, std::string& mechanism,
                                     std::string& claimed_user) {
    const std::string scheme = upper_case(std::string(header.substr(0, header.find(' '))));
    const std::string_view value = trimmed(header.substr(scheme.size()));
    const std::string pair = scheme == "BASIC" ? decode_base64(value).value_or("") : "";
    const std::size_t colon = pair.find(':');
    if (colon != std::string::npos) claimed_user = pair.substr(0, std::min(colon, security::max_user_name_bytes));
    Result<Identity> identity = fail(Errc::invalid, "no mechanism of the listener takes its Authorization header");
    for (const auto& [name, server] : listener.mechanisms) {
        mechanism = name;
        if (name == "OAUTHBEARER" && scheme == "BEARER") return check_bearer(*server, value, claimed_user);
        const auto scram = security::parse_scram_mechanism(name);
        if (colon == std::string::npos || (!scram && name != "PLAIN")) continue;
        const std::string user = pair.substr(0, colon);
        const std::string password = pair.substr(colon + 1);
        identity =
            converse(*(scram ? scram_client(*scram, user, password, false) : security::plain_client(user, password)),
                     *server, lookup);
        if (identity) break;
    }
    return identity;
}

/// Blanks around the password do not count, because the setting has lost them, and a scraper's file may end with one.
bool is_scraper(std::string_view header, const std::string& password) {
    constexpr std::string_view scheme = "Basic ";
    if (password.empty() || !is_same_word(header.substr(0, scheme.size()), scheme)) return false;
    const std::string pair = decode_base64(trimmed(header.substr(scheme.size()))).value_or("");
    const std::string prefix = fmt::format("{}:", security::metrics_user);
    return pair.starts_with(prefix) &&
           security::is_same_secret(trimmed(std::string_view(pair).substr(prefix.size())), password);
}

/// Reports a failed login, and delays the response.
runtime::Task<void> reject_http_login(Shell& shell, const net::Peer& peer, std::string claimed_user, Error error) {
    report_login(shell, peer, "HTTP", claimed_user, &error);
    if (shell.notices.http_login_failed.is_due(shell.shard.now()))
        log::info("the login of {} at the HTTP listener has failed: {}", peer.address.host, error.message);
    const runtime::Duration delay = runtime::duration_of_ms(shell.security->settings.failure_delay_ms);
    co_await runtime::sleep_until(shell.shard, runtime::after(shell.shard.now(), delay));
}

}  // namespace

runtime::Task<std::expected<HttpIdentity, HttpVerdict>> identify_http_caller(Shell& shell, std::string listener,
                                                                             HttpCaller caller) {
    net::Peer peer;
    peer.listener = std::move(listener);
    peer.address = caller.address;
    if (!identify_peer(shell, peer, caller.subject)) co_return std::unexpected(HttpVerdict::denied);
    std::string mechanism;
    if (peer.login) {
        // The listener opens before the node has read its users.
        if (caller.authorization.empty() || shell.node.view(shell.shard).image->metadata_version() == 0)
            co_return std::unexpected(HttpVerdict::unknown_caller);
        std::string claimed_user;
        auto check = [&settings = *shell.security->settings.find(peer.listener), header = caller.authorization,
                      lookup = scram_lookup(shell), &mechanism,
                      &claimed_user] { return check_authorization(settings, header, lookup, mechanism, claimed_user); };
        const Result<Identity> identity =
            co_await runtime::run_on_worker(shell.security->workers, shell.shard, std::move(check));
        if (!identity) {
            co_await reject_http_login(shell, peer, claimed_user, identity.error());
            co_return std::unexpected(HttpVerdict::unknown_caller);
        }
        peer.principal = identity->principal;
        peer.groups = identity->groups;
        report_login(shell, peer, "HTTP", "", nullptr);
    }
    co_return HttpIdentity{peer.principal, std::move(mechanism), peer.groups};
}

runtime::Task<HttpVerdict> check_http_caller(Shell& shell, HttpCaller caller) {
    const security::NodeSettings& settings = shell.security->settings;
    // This needs no metadata, so a node without a quorum can still be scraped.
    if (is_scraper(caller.authorization, settings.metrics_password)) co_return HttpVerdict::allowed;
    const bool has_authorization = !caller.authorization.empty();
    net::Peer peer;
    peer.listener = settings.http_listener;
    peer.address = caller.address;
    const auto identity = co_await identify_http_caller(shell, peer.listener, std::move(caller));
    if (!identity) co_return identity.error();
    if (!settings.metrics_password.empty() && identity->principal == metadata::anonymous_principal) {
        const Error error{Errc::invalid, "it is not the user metrics with moldau.metrics.password"};
        if (has_authorization) co_await reject_http_login(shell, peer, "", error);
        co_return HttpVerdict::unknown_caller;
    }
    if (!settings.acls.is_enforced) co_return HttpVerdict::allowed;
    peer.principal = identity->principal;
    peer.groups = identity->groups;
    const bool is_allowed = shell.authorizer.allows(peer, Operation::describe, ResourceType::cluster, cluster_resource);
    co_return is_allowed ? HttpVerdict::allowed : HttpVerdict::denied;
}

}  // namespace moldau::api
