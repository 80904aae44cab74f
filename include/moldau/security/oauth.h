#pragma once
// SASL/OAUTHBEARER (RFC 7628) with JSON Web Tokens.

#include <string>
#include <vector>

#include <moldau/security/host.h>
#include <moldau/security/sasl.h>

namespace moldau::security {

/// Of one user.
inline constexpr std::size_t max_groups = 1000;

struct TokenRules {
    HttpRequest keys;  ///< an http, https or file URL; empty: tokens are not signed, which is for development
    std::int64_t refresh_ms = 3'600'000;
    std::string issuer{};                  ///< empty: any
    std::vector<std::string> audiences{};  ///< empty: any
    std::string subject_claim = "sub";
    std::int64_t skew_ms = 30'000;
    std::string groups_claim{};  ///< empty: users have no groups
    bool is_groups_claim_optional = false;
};

/// Fetches the keys once. Only a file must be readable then: a provider that is down is asked again by later logins.
Result<std::shared_ptr<ServerMechanism>> oauth_server(TokenRules rules, const Host& host);

/// Returns a client's first message.
std::string bearer_message(std::string_view token, const std::map<std::string, std::string>& extensions = {});

struct TokenSource {
    HttpRequest endpoint;     ///< for the grant client_credentials; a file URL holds a token; empty: an unsigned token
    std::string client_id{};  ///< also the subject of an unsigned token
    std::string client_secret{};
    std::string scope{};
    std::map<std::string, std::string> extensions{};
};

std::shared_ptr<ClientMechanism> oauth_client(TokenSource source, const Host& host);
/// `current_token` is called on any thread.
std::shared_ptr<ClientMechanism> renewed_bearer_client(std::function<std::string()> current_token);

}  // namespace moldau::security
