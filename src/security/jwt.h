#pragma once
// JSON Web Tokens and key sets (RFC 7515, 7517, 7519). OpenSSL checks the signatures.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include <moldau/base/result.h>
#include <moldau/security/openssl.h>

namespace moldau::security {

struct Jwt {
    std::string algorithm;
    std::string key_id;
    boost::json::object claims;
    std::string signed_part;
    std::string signature;

    /// Returns a claim that holds seconds since 1970, in milliseconds.
    std::optional<std::int64_t> time_ms(std::string_view claim) const;
    /// Returns an empty text unless the claim is a string.
    std::string text(std::string_view claim) const;
    bool has_audience(std::string_view audience) const;
    bool has_claim(std::string_view path) const;
    /// Returns the principals of the groups in a claim, sorted. Dots lead into objects, unless a name has them itself.
    /// Fails if some groups may be missing, because their Deny would not apply.
    Result<std::vector<std::string>> groups(std::string_view claim) const;
};

/// Checks only the form.
Result<Jwt> parse_jwt(std::string_view token);

/// By key id, which may be empty.
using KeySet = std::multimap<std::string, Key>;

/// Skips keys that are not for RSA, ECDSA or EdDSA signatures. Fails if none is left.
Result<KeySet> parse_key_set(std::string_view json);

/// Accepts only the RS, PS, ES and EdDSA algorithms. Errc::not_found if the set lacks the token's key.
Result<> verify_signature(const Jwt& token, const KeySet& keys);

}  // namespace moldau::security
