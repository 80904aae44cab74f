#pragma once
// Sends requests to a REST catalog with a bearer token, an OAuth2 client's token or a signature. Thread-safe.

#include <boost/json/value.hpp>

#include <moldau/objects/signature.h>
#include <moldau/security/token_cache.h>

#include "addresses.h"
#include "connections.h"

namespace moldau::lake {

/// The metadata of a table takes about 1 kB for each snapshot.
inline constexpr std::size_t max_catalog_response_bytes = 64 << 20;

struct RestCall {
    HttpUrl url;
    objects::Query query{};
    std::string_view body{};  ///< empty for a GET
    objects::Headers headers{};
    std::string_view url_setting = "moldau.tables.catalog.uri";  ///< for messages
};

struct RestReply {
    long status = 0;
    boost::json::value body{};  ///< null unless it is a JSON object
    std::string error_type{};   ///< such as NoSuchTableException
    std::string summary{};      ///< status, type and the server's message, without secrets
    std::int64_t retry_after_s = 0;

    bool is_success() const { return status >= 200 && status < 300; }
    bool may_pass() const { return status >= 500 || status == 408 || status == 429; }
    bool rejects_login() const { return status == 401 || status == 419; }
};

class RestClient {
 public:
    /// Requires: `connections` outlives it.
    explicit RestClient(Connections& connections) : connections_(connections), settings_(connections.settings()) {}

    /// Returns the reply with any status. Sends the call a second time only if an OAuth2 token was rejected. Fails at
    /// once while a Retry-After of the catalog lasts.
    Result<RestReply> send(const RestCall& call);
    /// Returns the remedy for a login that the catalog rejects.
    std::string_view login_remedy() const;

 private:
    using Token = security::TokenCache::Token;

    Result<RestReply> send_with_login(const RestCall& call);
    Result<RestReply> send_signed(RestCall call);
    Result<RestReply> send_with_token(RestCall call, const std::string& token);
    /// Hides `secrets` in the summary.
    Result<RestReply> transmit(const RestCall& call, std::initializer_list<std::string_view> secrets) const;
    /// The token is due after half its lifetime.
    Result<Token> request_token() const;

    Connections& connections_;
    const CatalogSettings& settings_;
    security::TokenCache tokens_;
    std::atomic<Timestamp> retry_at_ = no_timestamp;
};

}  // namespace moldau::lake
