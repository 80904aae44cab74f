#pragma once
// The relying party of OpenID Connect: the code flow with PKCE, and the renewal of tokens. Thread-safe. Its calls wait
// for the provider. Errors: invalid if the provider or a token rules the login out; others may pass.

#include <memory>
#include <optional>
#include <string>

#include <moldau/base/properties.h>
#include <moldau/runtime/guarded.h>
#include <moldau/security/host.h>

namespace moldau::security {

struct OpenIdSettings {
    std::string issuer;
    std::string client_id;
    std::string client_secret{};  ///< empty for a public client
    std::string redirect_url{};
    std::string scope = "openid";
    std::string parameters{};  ///< of the authorization request; encoded, each after an ampersand
    std::string trusted_pem{};
    bool passes_id_token = false;  ///< to the brokers, instead of the access token
};

/// Returns `nullopt` if the node has no single sign-on.
Result<std::optional<OpenIdSettings>> read_openid_settings(const Properties& file, const Host& host);

/// The secrets of one attempt to log in.
struct OpenIdAttempt {
    std::string state;
    std::string nonce;
    std::string verifier;

    /// Derives them, so that nothing is stored for a browser that has not logged in.
    static OpenIdAttempt derive(std::string_view key, std::string_view seed);
};

struct OpenIdGrant {
    std::string token;  ///< for the brokers
    Timestamp expires_at;
    std::string refresh_token;  ///< may be empty
    std::string summary{};      ///< the claims of `token` that the brokers compare with their settings
};

class OpenIdClient {
 public:
    OpenIdClient(OpenIdSettings settings, Host host) : settings_(std::move(settings)), host_(std::move(host)) {}

    const OpenIdSettings& settings() const { return settings_; }
    /// Returns where to send the browser.
    Result<std::string> authorization_url(const OpenIdAttempt& attempt);
    /// Exchanges the code for tokens, and verifies the ID token.
    Result<OpenIdGrant> redeem(const OpenIdAttempt& attempt, std::string_view code);
    /// The caller checks that the new token is valid and names the same user. It is empty if the provider has renewed
    /// the login without an ID token, which OpenID Connect allows.
    Result<OpenIdGrant> renew(const std::string& refresh_token);

 private:
    struct Endpoints {
        std::string authorization;
        std::string token;
        std::string keys;
        Timestamp loaded_at;
    };
    struct Tokens {
        std::string id;
        std::string access;
        std::string refresh;
    };

    Result<Endpoints> discover();
    Result<std::string> get(std::string url) const;
    Result<Tokens> request_tokens(std::string form);
    Result<> verify_id_token(std::string_view text, std::string_view nonce);
    Result<OpenIdGrant> grant_of(Tokens tokens) const;

    const OpenIdSettings settings_;
    const Host host_;
    runtime::Guarded<std::optional<Endpoints>> endpoints_;
};

}  // namespace moldau::security
