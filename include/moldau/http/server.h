#pragma once
// A small HTTP/1.1 server for operators and their monitoring: GET and HEAD of fixed paths. Owned by whoever serves the
// paths; lives on one shard together with its connections. A long answer is sent in pieces, with turns for other work
// of the shard between them.

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include <moldau/runtime/tls.h>

namespace moldau::http {

struct Response {
    unsigned status = 200;
    std::string body{};
    std::string content_type = "text/plain; charset=utf-8";
    /// Appends more of the body; returns false after the last piece. Null: `body` is all. Called when the client has
    /// taken most of what came before, until then the function keeps what it needs.
    std::move_only_function<bool(std::string& out)> next_piece = nullptr;
};

/// Runs on the server's shard.
using Handler = std::function<runtime::Task<Response>()>;

/// The sender of a request.
struct Caller {
    runtime::Endpoint address;
    std::optional<std::string> subject;  ///< of its verified certificate
    std::string authorization;           ///< the header's value
};

/// Returns 200 to let the request pass, or else the status of its refusal. Runs on the server's shard.
using Guard = std::function<runtime::Task<unsigned>(Caller)>;

struct ServerOptions {
    std::shared_ptr<runtime::Tls> tls{};    ///< null: plain HTTP
    std::size_t max_connections = 32;       ///< one more closes the one that has been idle longest, or is refused
    std::size_t max_head_bytes = 8 * 1024;  ///< request line and headers
    runtime::Duration request_timeout =
        std::chrono::seconds(10);                              ///< for a request's head, and for a write to progress
    runtime::Duration idle_timeout = std::chrono::minutes(5);  ///< between requests
};

class Server {
 public:
    Server(runtime::Transport& transport, runtime::Shard& shard, ServerOptions options = {});
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;
    ~Server();  ///< Requires: stop() has completed, or the shards run no more (and still exist)

    /// Serves `path`, with a guard only to those whom it lets pass. Call before listen().
    void serve(std::string path, Handler handler, Guard guard = nullptr);

    /// Returns the endpoint, with the port that was given where 0 was asked for. Errc::exists when the port is taken.
    /// Requires: on the shard. Call once.
    Result<runtime::Endpoint> listen(const runtime::Endpoint& endpoint);

    /// Closes the listener and all connections, whatever they do. Requires: on the shard.
    runtime::Task<void> stop();

 private:
    struct State;
    std::shared_ptr<State> state_;  // shared with the connections
};

}  // namespace moldau::http
