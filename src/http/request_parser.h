#pragma once
// Parses one HTTP request from the bytes of a connection: first its head, then its body. No I/O.

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <moldau/http/message.h>

namespace moldau::http {

struct Rejection {
    unsigned status;
    std::string message;
};

class RequestParser {
 public:
    /// With `max_body_bytes` 0 the size of a body is not checked; the caller must then stop after the head.
    RequestParser(std::size_t max_head_bytes, std::size_t max_body_bytes);
    ~RequestParser();

    /// Returns the number of bytes that it has used. Pass the others again, with more after them. Stops at the end of
    /// the head, and at the end of the request.
    std::size_t parse(std::string_view input);

    bool has_head() const;
    bool is_complete() const;
    /// Set if the input is no request or passes a limit. The connection must then end.
    const std::optional<Rejection>& rejection() const { return rejection_; }
    void reject(unsigned status, std::string message) { rejection_ = {status, std::move(message)}; }

    Request& request();
    const Request& request() const;
    /// Returns whether another request may follow on the connection.
    bool keeps_alive() const;
    /// Returns false for HTTP/1.0.
    bool accepts_chunks() const;
    /// Returns whether the client waits for "100 Continue" before it sends the body.
    bool expects_continue() const;

 private:
    class Beast;
    void check_limits(std::size_t pending_bytes);

    std::unique_ptr<Beast> beast_;
    const std::size_t max_head_bytes_;
    const std::size_t max_body_bytes_;
    std::size_t head_bytes_ = 0;
    std::optional<Rejection> rejection_;
};

/// Returns a text such as "Not Found".
std::string_view reason_of(unsigned status);

}  // namespace moldau::http
