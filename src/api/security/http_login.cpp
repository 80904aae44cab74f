// Logins at the HTTP listener: by certificate, by Basic for the users of PLAIN and SCRAM, or by a Bearer token.

#include <moldau/base/base64.h>
#include <moldau/base/log.h>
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
        if (identity) {
            peer.principal = identity->principal;
            peer.groups = identity->groups;
        }
        report_login(shell, peer, "HTTP", identity ? "" : claimed_user, identity ? nullptr : &identity.error());
        if (!identity) {
            if (shell.notices.http_login_failed.is_due(shell.shard.now()))
                log::info("the login of {} at the HTTP listener has failed: {}", peer.address.host,
                          identity.error().message);
            const runtime::Duration delay = runtime::duration_of_ms(shell.security->settings.failure_delay_ms);
            co_await runtime::sleep_until(shell.shard, runtime::after(shell.shard.now(), delay));
            co_return std::unexpected(HttpVerdict::unknown_caller);
        }
    }
    co_return HttpIdentity{peer.principal, std::move(mechanism), peer.groups};
}

runtime::Task<HttpVerdict> check_http_caller(Shell& shell, HttpCaller caller) {
    net::Peer peer;
    peer.listener = shell.security->settings.http_listener;
    peer.address = caller.address;
    const auto identity = co_await identify_http_caller(shell, peer.listener, std::move(caller));
    if (!identity) co_return identity.error();
    peer.principal = identity->principal;
    peer.groups = identity->groups;
    const bool is_allowed = shell.authorizer.allows(peer, Operation::describe, ResourceType::cluster, cluster_resource);
    co_return is_allowed ? HttpVerdict::allowed : HttpVerdict::denied;
}

}  // namespace moldau::api
