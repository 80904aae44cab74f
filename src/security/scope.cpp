#include "scope.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/number.h>
#include <moldau/base/text_encoding.h>
#include <moldau/config/config_def.h>
#include <moldau/config/listeners.h>
#include <moldau/security/authority.h>
#include <moldau/security/kerberos.h>
#include <moldau/security/node_settings.h>
#include <moldau/security/oauth.h>
#include <moldau/security/stores.h>

#include "oauth_url.h"

namespace moldau::security {
namespace {

constexpr std::string_view kafka_package = "org.apache.kafka.common.security.";

/// `location` and `pem_keys`: the settings that name a file, and those that hold PEM.
StoreSource store_source(const Scope& scope, std::string_view location,
                         std::initializer_list<std::string_view> pem_keys, std::string_view password) {
    StoreSource source{.password = scope.get(password)};
    for (const std::string_view key : pem_keys) {
        if (scope.get(key).empty()) continue;
        source.pem += scope.get(key) + "\n";
        source.setting = scope.key(key);
    }
    if (const std::string path = scope.get(location); !path.empty()) {
        source.files.push_back(path);
        source.setting = fmt::format("{}={}", scope.key(location), path);
    }
    return source;
}

Result<TokenSource> token_source(const Scope& scope, const JaasEntry& entry, const Host& host) {
    if (scope.has_key_starting_with("sasl.oauthbearer.assertion."))
        return fail(Errc::unsupported,
                    "the settings sasl.oauthbearer.assertion.* are not supported; use a client id and "
                    "secret, or a file URL that holds the token");
    MOLDAU_TRY(endpoint, provider_request(scope, "sasl.oauthbearer.token.endpoint.url", entry, host));
    const auto either = [&](std::string_view key, std::string_view option) {
        return scope.get(key).empty() ? entry.option(option) : scope.get(key);
    };
    TokenSource source{.endpoint = std::move(endpoint),
                       .client_id = either("sasl.oauthbearer.client.credentials.client.id", "clientId"),
                       .client_secret = either("sasl.oauthbearer.client.credentials.client.secret", "clientSecret"),
                       .scope = either("sasl.oauthbearer.scope", "scope")};
    constexpr std::string_view extension = "extension_";
    for (const auto& [name, value] : entry.options)
        if (name.starts_with(extension)) source.extensions[name.substr(extension.size())] = value;
    if (source.endpoint.url.empty()) source.client_id = entry.option("unsecuredLoginStringClaim_sub");
    if (source.client_id.empty() && !is_file_url(source.endpoint.url))
        return fail(Errc::invalid,
                    "OAUTHBEARER needs sasl.oauthbearer.token.endpoint.url, and a client id and secret in "
                    "sasl.oauthbearer.client.credentials.client.id and .secret");
    return source;
}

}  // namespace

Result<std::string> StoreSource::read(const Host& host) const {
    if (files.size() == 1 && pem.empty()) return host.read_file(files.front());
    std::string text = pem;
    for (const std::string& file : files) {
        MOLDAU_TRY(bytes, host.read_file(file));
        MOLDAU_TRY(part, decode_text(bytes, Charset::unchecked));
        text += part + "\n";
    }
    return text;
}

Scope Scope::within(std::string_view name) const {
    const std::string prefix = (prefixes_.size() == 1 ? "listener.name." : prefixes_.front()) + lower_case(name);
    Scope inner = *this;
    inner.prefixes_.insert(inner.prefixes_.begin(), prefix + ".");
    return inner;
}

std::string Scope::key(std::string_view name) const {
    for (const std::string& prefix : prefixes_)
        if (std::string key = prefix + std::string(name); properties_.contains(key)) return key;
    return std::string(name);
}

std::string Scope::get(std::string_view name) const {
    if (const auto found = properties_.find(key(name)); found != properties_.end())
        return std::string(trimmed(found->second));
    const metadata::ConfigDef* def = metadata::find_broker_config(name);
    return def == nullptr || def->default_value == nullptr ? "" : def->default_value;
}

std::vector<std::string> Scope::list(std::string_view name) const {
    return metadata::parse_list(get(name));
}

bool Scope::flag(std::string_view name) const {
    return upper_case(get(name)) == "TRUE";
}

std::int64_t Scope::number(std::string_view name, std::int64_t otherwise) const {
    const std::string text = get(name);
    return parse_number<std::int64_t>(text.starts_with('+') ? text.substr(1) : text).value_or(otherwise);
}

bool Scope::has_key_starting_with(std::string_view start) const {
    return std::ranges::any_of(prefixes_, [&](const std::string& prefix) {
        const auto found = properties_.lower_bound(prefix + std::string(start));
        return found != properties_.end() && found->first.starts_with(prefix + std::string(start));
    });
}

Result<> Scope::check_built_in(std::initializer_list<std::string_view> names) const {
    for (const std::string_view name : names)
        if (const std::string value = get(name); !value.empty() && !value.starts_with(kafka_package))
            return fail(Errc::unsupported,
                        fmt::format("{}={}: plugins in Java are not supported; remove the setting if "
                                    "Kafka's built-in behaviour will do",
                                    key(name), value));
    return {};
}

Result<TlsSettings> read_tls_settings(const Scope& scope) {
    MOLDAU_CHECK(scope.check_built_in({"ssl.engine.factory.class"}));
    for (const std::string_view name : {"ssl.keystore.type", "ssl.truststore.type"})
        if (const std::string type = upper_case(scope.get(name)); type != "JKS" && type != "PKCS12" && type != "PEM")
            return fail(Errc::unsupported,
                        fmt::format("{}={}: the types are PEM, PKCS12 and JKS", scope.key(name), type));
    const std::string client_auth = scope.get("ssl.client.auth");
    return TlsSettings{
        .key_store = store_source(scope, "ssl.keystore.location",
                                  {"ssl.keystore.certificate.chain", "ssl.keystore.key"}, "ssl.keystore.password"),
        .trust_store =
            store_source(scope, "ssl.truststore.location", {"ssl.truststore.certificates"}, "ssl.truststore.password"),
        .key_password = scope.get("ssl.key.password"),
        .client_auth = client_auth == "none"        ? ClientAuth::none
                       : client_auth == "requested" ? ClientAuth::requested
                                                    : ClientAuth::required,
        .protocols = scope.list("ssl.enabled.protocols"),
        .cipher_suites = scope.list("ssl.cipher.suites"),
        .verifies_host = !scope.get("ssl.endpoint.identification.algorithm").empty(),
        .allows_dn_changes = scope.flag("ssl.allow.dn.changes"),
        .allows_san_changes = scope.flag("ssl.allow.san.changes")};
}

Result<std::string_view> login_module_of(std::string_view mechanism) {
    if (mechanism == "PLAIN") return "plain.PlainLoginModule";
    if (parse_scram_mechanism(mechanism)) return "scram.ScramLoginModule";
    if (mechanism == "OAUTHBEARER") return "oauthbearer.OAuthBearerLoginModule";
    if (mechanism == "GSSAPI") return "Krb5LoginModule";
    return fail(Errc::unsupported, fmt::format("there is no SASL mechanism '{}'; there are PLAIN, SCRAM-SHA-256, "
                                               "SCRAM-SHA-512, OAUTHBEARER and GSSAPI",
                                               mechanism));
}

bool is_module_for(const JaasEntry& entry, std::string_view mechanism) {
    const auto module = login_module_of(mechanism);
    if (!module || !entry.module.ends_with(*module)) return false;
    return entry.module.starts_with(kafka_package) || entry.module.starts_with("com.sun.security.") ||
           entry.module.starts_with("com.ibm.security.");
}

Result<HttpRequest> provider_request(const Scope& scope, std::string_view url_key, const JaasEntry& entry,
                                     const Host& host) {
    HttpRequest request{.url = scope.get(url_key)};
    if (request.url.empty() || is_file_url(request.url)) return request;
    if (!request.url.starts_with("https://") && !request.url.starts_with("http://"))
        return fail(Errc::invalid,
                    fmt::format("{}={}: it must be an https, http or file URL", scope.key(url_key), request.url));
    MOLDAU_CHECK(check_curl());
    request.connect_timeout_ms = scope.number("sasl.login.connect.timeout.ms", request.connect_timeout_ms);
    request.timeout_ms = request.connect_timeout_ms + scope.number("sasl.login.read.timeout.ms", 5'000);
    MOLDAU_TRY(tls, read_tls_settings(Scope(entry.options)));
    if (!tls.trust_store.is_set()) return request;
    auto store = tls.trust_store.read(host).and_then(
        [&tls](const std::string& content) { return read_trust_store(content, tls.trust_store.password); });
    if (!store) return std::unexpected(std::move(store).error().within("the JAAS option " + tls.trust_store.setting));
    request.trusted_pem = to_pem(*store);
    return request;
}

Result<std::shared_ptr<ClientMechanism>> make_client_mechanism(const Scope& scope, const std::string& mechanism,
                                                               const JaasEntry& entry, const std::string& origin,
                                                               const Host& host) {
    MOLDAU_CHECK(login_module_of(mechanism));
    MOLDAU_CHECK(scope.check_built_in({"sasl.client.callback.handler.class", "sasl.login.callback.handler.class",
                                       "sasl.login.class", "sasl.oauthbearer.jwt.retriever.class"}));
    const Scope options(entry.options);
    if (mechanism == "OAUTHBEARER") {
        MOLDAU_TRY(source, token_source(scope, entry, host));
        return oauth_client(std::move(source), host);
    }
    if (mechanism == "GSSAPI") {
        std::string service = entry.option("serviceName");
        if (service.empty()) service = scope.get("sasl.kerberos.service.name");
        if (service.empty()) return fail(Errc::invalid, "GSSAPI needs sasl.kerberos.service.name, usually kafka");
        return kerberos_client({entry.option("principal"), options.flag("useKeyTab") ? entry.option("keyTab") : "",
                                entry.option("ticketCache")},
                               std::move(service));
    }
    const std::string user = entry.option("username");
    const std::string password = entry.option("password");
    if (user.empty() || password.empty())
        return fail(Errc::invalid,
                    fmt::format("{} needs a username and a password to log in by {}", origin, mechanism));
    if (mechanism == "PLAIN") return plain_client(user, password);
    return scram_client(*parse_scram_mechanism(mechanism), user, password, options.flag("tokenauth"));
}

std::string java_property(const Host& host, std::string_view name) {
    const std::string options = host.variable("KAFKA_OPTS").value_or("");
    const std::string flag = fmt::format("-D{}=", name);
    const std::size_t at = options.rfind(flag);
    if (at == std::string::npos) return {};
    std::string value = options.substr(at + flag.size());
    value.erase(std::min(value.find_first_of(" \t\r\n"), value.size()));
    std::erase_if(value, [](char character) { return character == '"' || character == '\''; });
    if (value.starts_with('=')) value.erase(0, 1);  // Java's way to exclude further files
    return value.starts_with("file:") ? value.substr(value.starts_with("file:///") ? 7 : 5) : value;
}

Result<JaasSections> read_jaas_file(const Scope& scope, const Host& host, std::string& path) {
    path = scope.get("moldau.jaas.file");
    if (path.empty()) path = java_property(host, "java.security.auth.login.config");
    if (path.empty()) return JaasSections();
    auto sections = host.read_file(path).and_then(parse_jaas_file);
    if (!sections) return std::unexpected(std::move(sections).error().within("the JAAS file " + path));
    // Java would replace it. As plain text it would be a password that everybody can guess.
    for (const auto& [section, entries] : *sections)
        for (const JaasEntry& entry : entries)
            for (const auto& [name, value] : entry.options)
                if (value.contains("${"))
                    return fail(
                        Errc::unsupported,
                        fmt::format("the JAAS file {}: the option {} refers to a Java property; write its value, "
                                    "or use sasl.jaas.config with a config provider",
                                    path, name));
    return sections;
}

}  // namespace moldau::security
