#include <algorithm>

#include <fmt/format.h>

#include <moldau/config/config_def.h>
#include <moldau/config/config_providers.h>
#include <moldau/security/client_settings.h>

#include "scope.h"

namespace moldau::security {
namespace {

/// librdkafka's names, and Java's.
constexpr std::pair<std::string_view, std::string_view> synonyms[] = {
    {"metadata.broker.list", "bootstrap.servers"},
    {"sasl.mechanisms", "sasl.mechanism"},
    {"ssl.ca.location", "ssl.truststore.location"},
    {"ssl.ca.pem", "ssl.truststore.certificates"},
    {"ssl.certificate.location", "ssl.keystore.location"},
    {"ssl.certificate.pem", "ssl.keystore.certificate.chain"},
    {"ssl.key.pem", "ssl.keystore.key"},
    {"sasl.oauthbearer.client.id", "sasl.oauthbearer.client.credentials.client.id"},
    {"sasl.oauthbearer.client.secret", "sasl.oauthbearer.client.credentials.client.secret"}};

/// Settings of clients that brokers do not have.
constexpr std::string_view client_keys[] = {
    "security.protocol",    "sasl.mechanism",          "sasl.username",
    "sasl.password",        "ssl.key.location",        "sasl.kerberos.principal",
    "sasl.kerberos.keytab", "sasl.oauthbearer.method", "sasl.oauthbearer.extensions"};

bool is_about_security(std::string_view key) {
    return key.starts_with("ssl.") || key.starts_with("sasl.") || key.starts_with("security.") ||
           key.starts_with("enable.ssl.") || key.starts_with("enable.sasl.");
}

Result<Properties> read_client_properties(std::string_view content, const Host& host) {
    auto properties = parse_client_properties(content);
    if (!properties) return properties;
    MOLDAU_CHECK(metadata::resolve_variables(*properties, {host.variable, host.read_file}));
    for (const auto& [other_name, name] : synonyms) {
        auto entry = properties->extract(std::string(other_name));
        if (entry && properties->try_emplace(std::string(name), entry.mapped()).first->second != entry.mapped())
            return fail(Errc::invalid,
                        fmt::format("{} and {} are one setting, but differ; remove one", other_name, name));
    }
    for (const auto& [key, value] : *properties) {
        if (!is_about_security(key) || std::ranges::count(client_keys, key) > 0 ||
            metadata::find_broker_config(key) != nullptr)
            continue;
        const auto nearest = metadata::nearest_config(metadata::broker_configs(), key);
        return fail(Errc::invalid, fmt::format("the setting {} is not supported{}", key,
                                               nearest ? fmt::format("; did you mean {}?", *nearest) : ""));
    }
    return properties;
}

/// Returns what librdkafka's settings say, as the JAAS options that mean the same.
JaasEntry entry_from_settings(const Scope& scope) {
    JaasEntry entry;
    for (const auto& [key, option] :
         {std::pair("sasl.username", "username"), std::pair("sasl.password", "password"),
          std::pair("sasl.kerberos.principal", "principal"), std::pair("sasl.kerberos.keytab", "keyTab")})
        if (std::string value = scope.get(key); !value.empty()) entry.options[option] = std::move(value);
    if (entry.options.contains("keyTab")) entry.options["useKeyTab"] = "true";
    for (const std::string& pair : scope.list("sasl.oauthbearer.extensions"))
        entry.options["extension_" + pair.substr(0, pair.find('='))] = pair.substr(pair.find('=') + 1);
    return entry;
}

Result<JaasEntry> find_client_entry(const Scope& scope, const std::string& mechanism, const Host& host) {
    MOLDAU_TRY(module, login_module_of(mechanism));
    JaasEntry entry = entry_from_settings(scope);
    if (const std::string text = scope.get("sasl.jaas.config"); !text.empty()) {
        if (!entry.options.empty())
            return fail(Errc::invalid, "both sasl.jaas.config and librdkafka's settings name a user; remove one");
        auto parsed = parse_jaas_entry(text);
        if (!parsed) return std::unexpected(std::move(parsed).error().within("sasl.jaas.config"));
        // Java's modules for PLAIN and SCRAM have the same options, and people mix them up without harm.
        const bool has_password = is_module_for(*parsed, "PLAIN") || is_module_for(*parsed, "SCRAM-SHA-256");
        if (is_module_for(*parsed, mechanism) ||
            (has_password && (mechanism == "PLAIN" || parse_scram_mechanism(mechanism))))
            return parsed;
        return fail(Errc::invalid,
                    fmt::format("sasl.jaas.config: sasl.mechanism={} needs Kafka's {}", mechanism, module));
    }
    if (!entry.options.empty()) return entry;
    std::string path;
    MOLDAU_TRY(sections, read_jaas_file(scope, host, path));
    for (const JaasEntry& each : sections["KafkaClient"])
        if (is_module_for(each, mechanism)) return each;
    return entry;
}

Result<TlsSettings> read_client_tls(const Scope& scope) {
    MOLDAU_TRY(tls, read_tls_settings(scope));
    if (const std::string key_file = scope.get("ssl.key.location"); !key_file.empty()) {
        tls.key_store.files.push_back(key_file);
        tls.key_store.setting = "ssl.certificate.location and ssl.key.location";
    }
    if (scope.get("ssl.endpoint.identification.algorithm") == "none") tls.verifies_host = false;
    return tls;
}

}  // namespace

Result<ClientSettings> read_client_settings(std::string_view file_content, const Host& host) {
    MOLDAU_TRY(properties, read_client_properties(file_content, host));
    const Scope scope(properties);
    ClientSettings settings{.bootstrap_servers = scope.get("bootstrap.servers")};
    settings.registry = {.url = scope.get("schema.registry.url"),
                         .user_info = scope.get("basic.auth.user.info"),
                         .bearer_token = scope.get("bearer.auth.token")};
    const std::string name = scope.get("security.protocol");
    if (name.empty() &&
        std::ranges::none_of(properties, [](const auto& each) { return is_about_security(each.first); }))
        return settings;
    const auto protocol = metadata::parse_security_protocol(name);
    if (!protocol) return fail(Errc::invalid, "security.protocol must be SASL_SSL, SSL, SASL_PLAINTEXT or PLAINTEXT");
    settings.protocol = *protocol;
    if (has_tls(*protocol)) {
        MOLDAU_TRY(tls, read_client_tls(scope));
        settings.tls = std::move(tls);
    }
    if (!has_sasl(*protocol)) return settings;
    std::string mechanism = upper_case(scope.get("sasl.mechanism"));
    if (mechanism.empty() && scope.get("sasl.kerberos.service.name").empty() &&
        !scope.get("sasl.jaas.config").contains("Krb5"))
        return fail(Errc::invalid,
                    "sasl.mechanism is not set; it is SCRAM-SHA-512, SCRAM-SHA-256, PLAIN, OAUTHBEARER or GSSAPI");
    if (mechanism.empty()) mechanism = "GSSAPI";
    MOLDAU_TRY(entry, find_client_entry(scope, mechanism, host));
    MOLDAU_TRY(login, make_client_mechanism(scope, mechanism, entry, "the client", host));
    settings.login = std::move(login);
    settings.user = entry.option("username");
    settings.password = entry.option("password");
    return settings;
}

}  // namespace moldau::security
