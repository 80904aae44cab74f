#include <algorithm>

#include <fmt/format.h>

#include <moldau/config/config_def.h>
#include <moldau/security/kerberos.h>
#include <moldau/security/node_settings.h>
#include <moldau/security/oauth.h>

#include "fields.h"
#include "scope.h"

namespace moldau::security {
namespace {

constexpr std::string_view jaas_setting = "sasl.jaas.config";

template <class T>
Result<T> within(Result<T> result, std::string_view context) {
    if (!result) return std::unexpected(std::move(result).error().within(context));
    return result;
}

/// Reads the SASL settings of one listener.
class SaslReader {
 public:
    SaslReader(const Properties& file, std::string listener, const Host& host)
        : listener_(std::move(listener)), scope_(Scope(file).within(listener_)), host_(host) {}

    Result<std::shared_ptr<ServerMechanism>> server(const std::string& mechanism) {
        MOLDAU_CHECK(find_entry(mechanism));
        const Scope scope = scope_.within(mechanism);
        MOLDAU_CHECK(
            scope.check_built_in({"sasl.server.callback.handler.class", "sasl.oauthbearer.jwt.validator.class"}));
        if (const auto scram = parse_scram_mechanism(mechanism)) return scram_server(*scram);
        if (mechanism == "OAUTHBEARER") return oauth(scope);
        return mechanism == "PLAIN" ? plain() : kerberos(scope);
    }

    Result<std::shared_ptr<ClientMechanism>> client(const std::string& mechanism) {
        MOLDAU_CHECK(find_entry(mechanism));
        return make_client_mechanism(scope_.within(mechanism), mechanism, entry_, origin_, host_);
    }

    /// Returns the name with which the last client() logs in by a password.
    std::string client_user() const { return std::string(entry_.option("username")); }

 private:
    /// Looks in the mechanism's setting, in the file's section for the listener, and in its section KafkaServer. The
    /// entry stays empty if there is none.
    Result<> find_entry(const std::string& mechanism) {
        MOLDAU_TRY(module, login_module_of(mechanism));
        origin_ = fmt::format("listener.name.{}.{}.{}", lower_case(listener_), lower_case(mechanism), jaas_setting);
        entry_ = {};
        if (const Scope scope = scope_.within(mechanism); scope.key(jaas_setting) == origin_) {
            MOLDAU_TRY(entry, within(parse_jaas_entry(scope.get(jaas_setting)), origin_));
            if (!is_module_for(entry, mechanism))
                return fail(Errc::unsupported, fmt::format("{}: only Kafka's {} is supported", origin_, module));
            entry_ = std::move(entry);
            return {};
        }
        std::string path;
        MOLDAU_TRY(sections, read_jaas_file(scope_, host_, path));
        auto section = sections.find(lower_case(listener_) + ".KafkaServer");
        if (section == sections.end()) section = sections.find("KafkaServer");
        if (section == sections.end()) return {};
        origin_ = fmt::format("the section {} of {}", section->first, path);
        for (const JaasEntry& entry : section->second) {
            const auto is_for = [&entry](std::string_view each) { return is_module_for(entry, each); };
            if (!is_for("PLAIN") && !is_for("SCRAM-SHA-256") && !is_for("OAUTHBEARER") && !is_for("GSSAPI"))
                return fail(Errc::unsupported,
                            fmt::format("{}: the login module {} is not supported", origin_, entry.module));
            if (is_for(mechanism) && entry_.module.empty()) entry_ = entry;
        }
        return {};
    }

    Result<std::shared_ptr<ServerMechanism>> plain() const {
        constexpr std::string_view prefix = "user_";
        std::map<std::string, std::string> passwords;
        for (const auto& [name, value] : entry_.options)
            if (name.starts_with(prefix)) passwords[name.substr(prefix.size())] = value;
        if (passwords.empty())
            return fail(Errc::invalid, fmt::format("PLAIN has no users; list them in {} as: org.apache.kafka.common."
                                                   "security.plain.PlainLoginModule required user_alice=\"password\";",
                                                   origin_));
        return plain_server(std::move(passwords));
    }

    Result<std::shared_ptr<ServerMechanism>> kerberos(const Scope& scope) const {
        if (entry_.option("keyTab").empty())
            return fail(Errc::invalid, fmt::format("GSSAPI, the default of sasl.enabled.mechanisms, needs the options "
                                                   "keyTab and principal in {}; or name other mechanisms",
                                                   origin_));
        constexpr std::string_view key = "sasl.kerberos.principal.to.local.rules";
        MOLDAU_TRY(rules, within(parse_kerberos_rules(scope.list(key)), scope.key(key)));
        return within(kerberos_server({entry_.option("principal"), entry_.option("keyTab"), ""}, std::move(rules)),
                      origin_);
    }

    Result<std::shared_ptr<ServerMechanism>> oauth(const Scope& scope) const {
        MOLDAU_TRY(keys, provider_request(scope, "sasl.oauthbearer.jwks.endpoint.url", entry_, host_));
        keys.follows_redirects = true;
        TokenRules rules{
            .keys = std::move(keys),
            .refresh_ms = scope.number("sasl.oauthbearer.jwks.endpoint.refresh.ms"),
            .issuer = scope.get("sasl.oauthbearer.expected.issuer"),
            .audiences = scope.list("sasl.oauthbearer.expected.audience"),
            .subject_claim = scope.get("sasl.oauthbearer.sub.claim.name"),
            .skew_ms = std::clamp<std::int64_t>(scope.number("sasl.oauthbearer.clock.skew.seconds"), 0, 86'400) * 1000,
            .groups_claim = scope.get("moldau.oauthbearer.groups.claim"),
            .is_groups_claim_optional = scope.flag("moldau.oauthbearer.groups.claim.optional")};
        const bool is_signed = !rules.keys.url.empty();
        if (!is_signed && !scope.flag("moldau.oauthbearer.allow.unsigned"))
            return fail(Errc::invalid,
                        "OAUTHBEARER needs sasl.oauthbearer.jwks.endpoint.url. Without it anybody can log "
                        "in under any name; moldau.oauthbearer.allow.unsigned=true accepts that");
        if (is_signed && rules.issuer.empty() && !scope.flag("sasl.oauthbearer.allow.unverified.issuer"))
            return fail(Errc::invalid,
                        "OAUTHBEARER needs sasl.oauthbearer.expected.issuer, or "
                        "sasl.oauthbearer.allow.unverified.issuer=true");
        if (is_signed && rules.audiences.empty() && !scope.flag("sasl.oauthbearer.allow.unverified.audience"))
            return fail(Errc::invalid,
                        "OAUTHBEARER needs sasl.oauthbearer.expected.audience, or "
                        "sasl.oauthbearer.allow.unverified.audience=true");
        return oauth_server(std::move(rules), host_);
    }

    const std::string listener_;
    const Scope scope_;
    const Host& host_;
    JaasEntry entry_;
    std::string origin_;
};

/// `login_key`: the setting with the mechanism by which this node connects to the listener; empty if it does not.
Result<> read_listener(const Properties& file, const std::string& name, std::string_view login_key, const Host& host,
                       ListenerSecurity& listener) {
    const Scope scope = Scope(file).within(name);
    MOLDAU_CHECK(scope.check_built_in({"principal.builder.class", "client.quota.callback.class"}));
    if (!has_sasl(listener.protocol)) {
        constexpr std::string_view key = "ssl.principal.mapping.rules";
        MOLDAU_TRY(rules, within(parse_certificate_rules(scope.get(key)), scope.key(key)));
        listener.certificate_rules = std::move(rules);
        return {};
    }
    SaslReader sasl(file, name, host);
    if (listener.is_served) {
        for (const std::string& mechanism : scope.list("sasl.enabled.mechanisms")) {
            MOLDAU_TRY(server, sasl.server(mechanism));
            listener.mechanisms[mechanism] = std::move(server);
            listener.max_session_ms[mechanism] = scope.within(mechanism).number("connections.max.reauth.ms");
        }
        if (listener.mechanisms.empty()) return fail(Errc::invalid, "sasl.enabled.mechanisms is empty");
    }
    if (login_key.empty()) return {};
    const std::string mechanism = scope.get(login_key);
    if (listener.is_served && !listener.mechanisms.contains(mechanism))
        return fail(Errc::invalid,
                    fmt::format("{}={}: nodes log in by it, so it must be one of sasl.enabled.mechanisms", login_key,
                                mechanism));
    MOLDAU_TRY(login, within(sasl.client(mechanism), fmt::format("{}={}", login_key, mechanism)));
    listener.login = std::move(login);
    listener.own_principal = "User:" + sasl.client_user();
    return {};
}

Result<AclSettings> read_acl_settings(const Scope& scope) {
    AclSettings acls{.is_enforced = !scope.get("authorizer.class.name").empty(),
                     .allows_unprotected = scope.flag("allow.everyone.if.no.acl.found")};
    if (!acls.is_enforced) return acls;
    MOLDAU_CHECK(scope.check_built_in({"principal.builder.class"}));
    const std::string users = scope.get("super.users");
    for (const std::string_view field : split_fields(users, ';', users.size() + 1)) {
        const std::string_view user = trimmed(field);
        if (user.empty()) continue;
        if (!user.contains(':') || user.contains(",User:") || user.contains(", User:"))
            return fail(Errc::invalid, fmt::format("super.users={}: write it as User:alice;User:bob", users));
        acls.super_users.emplace(user);
    }
    return acls;
}

}  // namespace

const ListenerSecurity* NodeSettings::find(std::string_view listener) const {
    const auto found = listeners.find(listener);
    return found == listeners.end() ? nullptr : &found->second;
}

Result<NodeSettings> read_node_settings(const Properties& file, const std::string& broker_listener,
                                        const std::string& controller_listener, const Host& host) {
    const Scope scope(file);
    MOLDAU_TRY(acls, read_acl_settings(scope));
    NodeSettings settings{.http_listener = upper_case(scope.get("moldau.http.security")),
                          .metrics_password = scope.get("moldau.metrics.password"),
                          .acls = std::move(acls),
                          .token_secret = scope.get("delegation.token.secret.key"),
                          .audit_file = scope.get("moldau.audit.file"),
                          .failure_delay_ms = scope.number("connection.failed.authentication.delay.ms")};
    MOLDAU_TRY(listeners, metadata::parse_listeners(file));
    std::map<std::string, bool> is_served{{controller_listener, false}};
    for (const metadata::ListenerAddress& each : listeners.bound) is_served[each.name] = true;
    if (!settings.http_listener.empty()) is_served[settings.http_listener] = true;

    for (const auto& [name, served] : is_served) {
        MOLDAU_TRY(protocol, metadata::protocol_of(file, listeners, name));
        if (protocol == SecurityProtocol::plaintext) {
            if (settings.acls.is_enforced) MOLDAU_CHECK(scope.within(name).check_built_in({"principal.builder.class"}));
            continue;
        }
        ListenerSecurity& listener = settings.listeners[name] = {.protocol = protocol, .is_served = served};
        std::string_view login_key;
        if (name == broker_listener) login_key = "sasl.mechanism.inter.broker.protocol";
        if (name == controller_listener) login_key = "sasl.mechanism.controller.protocol";
        listener.is_between_nodes = !login_key.empty();
        MOLDAU_CHECK(within(read_listener(file, name, login_key, host, listener), "listener " + name));
    }
    return settings;
}

Result<TlsSettings> read_listener_tls(const Properties& properties, const std::string& name,
                                      const ListenerSecurity& listener) {
    const Scope scope = Scope(properties).within(name);
    MOLDAU_TRY(tls, read_tls_settings(scope));
    if (listener.is_served && !tls.key_store.is_set())
        return fail(Errc::invalid, "TLS needs ssl.keystore.location; 'moldau security init' makes certificates");
    // As in Kafka, the setting without a prefix is for listeners without SASL.
    if (has_sasl(listener.protocol) && scope.key("ssl.client.auth") == "ssl.client.auth")
        tls.client_auth = ClientAuth::none;
    // Other listeners may have certificates from an authority that only their clients trust.
    tls.tries_handshake = listener.is_between_nodes && scope.flag("moldau.ssl.reload.handshake");
    return tls;
}

}  // namespace moldau::security
