#pragma once
// HTTP by libcurl, with bodies in pieces and connections that are used again. Thread-safe; each call waits.

#include <atomic>
#include <chrono>
#include <functional>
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
    bool avoids_proxy = false;
    /// The request fails with Errc::closed within a second after this is set.
    const std::atomic<bool>* is_cancelled = nullptr;
};

/// Returns the response with any status, and follows no redirect. Errors: io, timed_out; invalid for a certificate that
/// is not trusted; those of the body.
using Exchange = std::function<Result<Response>(const Request&)>;

/// `authorities_file`: empty for those of the system. Fails if libcurl is missing.
Result<Exchange> make_exchange(std::string authorities_file);

}  // namespace moldau::objects
