#pragma once
// HTTP by libcurl, with bodies in pieces and connections that are used again. Thread-safe; each call waits.

#include <atomic>
#include <chrono>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <string>

#include <moldau/objects/store.h>

namespace moldau::objects {

/// By their names in lower case.
using Headers = std::map<std::string, std::string>;

struct Response {
    long status = 0;
    Headers headers{};
    std::string body{};

    bool is_success() const { return status >= 200 && status < 300; }
    /// Returns an empty text for a missing header.
    std::string header(const std::string& name) const;
};

struct Request {
    std::string method;
    std::string url;
    Headers headers{};
    const Content* body = nullptr;
    /// Takes the body of a successful response in place of Response::body. Returns false once it has enough.
    std::function<bool(const Response& head, ByteView piece)> receive{};
    /// The request fails once it has moved no byte for so long.
    std::chrono::seconds stall_timeout{30};
    /// The request fails once it has taken so long. Zero: no limit.
    std::chrono::seconds timeout{0};
    bool avoids_proxy = false;
    /// Takes a new connection, because libcurl repeats a request that gets no response on a used one.
    bool is_sent_once = false;
    /// The request fails with Errc::closed within a second after this is set.
    const std::atomic<bool>* is_cancelled = nullptr;
};

/// Returns the response with any status, and follows no redirect. Errors: io, timed_out; invalid for a certificate that
/// is not trusted; those of the body.
using Exchange = std::function<Result<Response>(const Request&)>;

/// `authorities_file`: empty for those of the system. Fails if libcurl is missing.
Result<Exchange> make_exchange(std::string authorities_file);

/// Returns a server's message as one short line. It may quote the request, so words with a signature or with a part of
/// `secrets` are hidden.
std::string without_secrets(std::string_view message, std::initializer_list<std::string_view> secrets);

}  // namespace moldau::objects
