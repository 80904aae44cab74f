#pragma once
// The settings as one listener, one of its mechanisms or a client sees them, and what both sides make of them.

#include <initializer_list>
#include <string>
#include <vector>

#include <moldau/base/properties.h>
#include <moldau/base/text.h>
#include <moldau/security/jaas.h>
#include <moldau/security/sasl.h>
#include <moldau/security/tls_settings.h>

namespace moldau::security {

class Scope {
 public:
    /// `properties` must outlive this.
    explicit Scope(const Properties& properties) : properties_(properties) {}
    /// Returns the scope in which keys after "listener.name.<name>." take precedence, or those after a further name.
    Scope within(std::string_view name) const;

    /// Returns the key as the file has it, with its prefix.
    std::string key(std::string_view name) const;
    /// Falls back to the table's default, and then to an empty text.
    std::string get(std::string_view name) const;
    std::vector<std::string> list(std::string_view name) const;
    bool flag(std::string_view name) const;
    std::int64_t number(std::string_view name, std::int64_t otherwise = 0) const;
    bool has_key_starting_with(std::string_view start) const;

    /// Fails if one of the settings names a Java class that is not Kafka's own.
    Result<> check_built_in(std::initializer_list<std::string_view> names) const;

 private:
    const Properties& properties_;
    std::vector<std::string> prefixes_{""};  ///< the longest first
};

Result<TlsSettings> read_tls_settings(const Scope& scope);

/// Returns the end of the name of a mechanism's login module, such as "PlainLoginModule"; an error for an unknown one.
Result<std::string_view> login_module_of(std::string_view mechanism);
/// Returns whether `entry` is Kafka's or Java's own module for the mechanism.
bool is_module_for(const JaasEntry& entry, std::string_view mechanism);

/// Returns the request for the URL in a setting, with the trust store that the JAAS entry names.
Result<HttpRequest> provider_request(const Scope& scope, std::string_view url_key, const JaasEntry& entry,
                                     const Host& host);

/// `origin`: where `entry` comes from, for messages.
Result<std::shared_ptr<ClientMechanism>> make_client_mechanism(const Scope& scope, const std::string& mechanism,
                                                               const JaasEntry& entry, const std::string& origin,
                                                               const Host& host);

/// Returns the sections of moldau.jaas.file, or of the file that KAFKA_OPTS names. `path` gets its name.
Result<JaasSections> read_jaas_file(const Scope& scope, const Host& host, std::string& path);

}  // namespace moldau::security
