#pragma once
// HTTP by libcurl, with bodies in pieces and connections that are used again. Thread-safe; each call waits.

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <string>

#include <moldau/base/content.h>

namespace moldau::security {

/// By their names in lower case.
using HttpHeaders = std::map<std::string, std::string>;

struct HttpResponse {
    long status = 0;
    HttpHeaders headers{};
    std::string body{};

    bool is_success() const { return status >= 200 && status < 300; }
    /// Returns an empty text for a missing header.
    std::string header(const std::string& name) const;
};

struct HttpCall {
    std::string method;  ///< empty: GET, or POST with `posted`
    std::string url;
    HttpHeaders headers{};
    const Content* body = nullptr;
    /// Takes the body of a successful response in place of HttpResponse::body. Returns false once it has enough.
    std::function<bool(const HttpResponse& head, ByteView piece)> receive{};
    /// The request fails once it has moved no byte for so long. Zero: no limit.
    std::chrono::seconds stall_timeout{30};
    /// The request fails once it has taken so long. Zero: no limit.
    std::chrono::milliseconds timeout{0};
    bool avoids_proxy = false;  ///< calls for this machine, and those with a secret but no TLS, always do
    /// Takes a new connection, because libcurl repeats a request that gets no response on a used one.
    bool is_sent_once = false;
    /// The request fails with Errc::closed within a second after this is set.
    const std::atomic<bool>* is_cancelled = nullptr;

    std::string posted{};  ///< a short body in place of `body`; a form unless the headers name another type
    std::chrono::milliseconds connect_timeout = std::chrono::seconds(10);  ///< `stall_timeout` may shorten it
    std::size_t max_buffered_bytes = 16 << 20;                             ///< of HttpResponse::body
    bool keeps_dots = true;  ///< otherwise libcurl resolves "." and ".." in the path
    bool allows_http2 = false;
    bool follows_redirects = false;  ///< but never from HTTPS to HTTP
};

struct HttpClientOptions {
    /// Returns the error for a failure of libcurl, given its description. The code is closed after a cancellation,
    /// timed_out, invalid for a certificate that is not trusted, and otherwise io.
    std::function<Error(Error failure)> explain;
    std::string authorities_file{};  ///< without this and the next: the system's authorities
    std::string authorities_pem{};
    std::string identity_pem{};  ///< a client's key and certificates; may be empty
};

/// Returns the response with any status. Errors: those of `explain` and of the body; io for too large a response.
using HttpClient = std::function<Result<HttpResponse>(const HttpCall&)>;

/// Fails with the name of the package if libcurl is missing.
Result<HttpClient> make_http_client(HttpClientOptions options);

}  // namespace moldau::security
