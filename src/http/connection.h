#pragma once
// One connection of the server: reads a request, lets its handler answer, sends the answer, and begins again. Lives on
// the server's shard, as long as its coroutine runs.

#include <expected>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/http/server.h>

#include "request_parser.h"

namespace moldau::http {

struct Route {
    Method method;
    std::string pattern;
    Handler handler;
};

/// The state that the connections of a server share.
struct Site {
    const ServerOptions options;
    std::vector<Route> routes{};
    Handler others{};
    bool is_on_loopback = false;
    std::size_t buffered_bytes = 0;  ///< of request bodies
};

class Connection : public std::enable_shared_from_this<Connection> {
 public:
    Connection(runtime::Shard& shard, std::unique_ptr<runtime::Stream> stream, Site& site);

    /// Until the client or close() ends it. `self` keeps it alive.
    static runtime::Task<void> run(std::shared_ptr<Connection> self);
    void close();

    /// Since when it waits for a request; `never` while it serves one.
    runtime::TimePoint idle_since() const { return idle_since_; }

 private:
    /// Shakes hands if the server has TLS, unless it may serve this client without; false if that fails.
    runtime::Task<bool> secure();
    /// Reads and serves one request. Returns whether the connection may have another one.
    runtime::Task<bool> serve_request();
    /// Both return false when the connection has ended or timed out.
    runtime::Task<bool> read_head(RequestParser& parser);
    runtime::Task<bool> read_body(RequestParser& parser);
    /// Reads more input, once there is some; false at its end.
    runtime::Task<bool> read_some();
    Result<std::size_t> read_available();
    /// Returns the request's handler and sets its parameters, or returns the rejection.
    std::expected<const Handler*, Response> route(RequestParser& parser) const;
    Response reject(unsigned status, std::string message) const;
    /// Counts `bytes` as the size of this connection's request body.
    void set_buffered(std::size_t bytes);
    /// Returns whether the connection may have another request.
    runtime::Task<bool> send(Response response, const RequestParser& parser);
    std::string format_head(const Response& response) const;
    /// Returns whether the client has closed the connection, without waiting.
    bool has_client_left();
    /// False when the client cannot be reached any more.
    runtime::Task<bool> write(std::string_view text);
    /// Passes over the rest of a request until the client closes, for a moment. A connection that is closed with unread
    /// input is reset, and the client might lose the answer.
    runtime::Task<void> linger();
    /// Closes the connection after `wait`, unless it is called again before.
    void arm(runtime::Duration wait);

    runtime::Shard& shard_;
    std::unique_ptr<runtime::Stream> stream_;
    Site& site_;
    const ServerOptions& options_;
    std::optional<std::string> subject_;
    bool has_tls_ = false;
    std::string input_;  ///< bytes that no request has used yet
    runtime::TimerQueue::Id timer_;
    runtime::TimePoint idle_since_;
    std::size_t buffered_bytes_ = 0;
    bool closed_ = false;
};

}  // namespace moldau::http
