#pragma once
// Access to files, variables, time and HTTP, which tests replace. Each function may block, and runs on any thread.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <moldau/base/ids.h>
#include <moldau/base/result.h>
#include <moldau/security/http_client.h>

namespace moldau::security {

/// Stores, key sets and JAAS files are far smaller.
inline constexpr std::size_t max_security_file_bytes = 8 << 20;

struct HttpRequest {
    std::string url;
    std::string authorization{};  ///< the value of the header; may be empty
    std::string form{};           ///< the body of a POST; empty for a GET
    std::string trusted_pem{};    ///< empty: the system's authorities
    std::int64_t connect_timeout_ms = 5'000;
    std::int64_t timeout_ms = 10'000;
    std::string method{};    ///< empty: GET or POST
    std::string json{};      ///< the body, instead of `form`
    std::string identity{};  ///< a client's key and certificates in PEM; may be empty
    std::size_t max_response_bytes = max_security_file_bytes;
    bool follows_redirects = false;  ///< but never from HTTPS to HTTP
};

/// Returns the response with any status, by libcurl.
Result<HttpResponse> exchange_with_curl(const HttpRequest& request);
/// Returns the body of a successful response, by libcurl. Errc::invalid for the statuses 400, 401 and 403.
Result<std::string> fetch_with_curl(const HttpRequest& request);
/// Fails with the name of the package if libcurl is missing.
Result<> check_curl();

struct Host {
    std::function<Result<std::string>(const std::string& path)> read_file;
    std::function<std::optional<std::string>(const std::string& name)> variable;
    std::function<Timestamp()> wall_time;
    std::function<Result<std::string>(const HttpRequest&)> fetch = fetch_with_curl;
};

}  // namespace moldau::security
