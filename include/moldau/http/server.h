#pragma once
// A small HTTP/1.1 server. Owned by the service whose paths it serves; lives on one shard together with its
// connections. A long response is sent in pieces, with turns for other work of the shard between them.

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <moldau/http/message.h>
#include <moldau/runtime/tls.h>

namespace moldau::http {

/// Runs on the server's shard. The request lives until the response has been sent.
using Handler = std::function<runtime::Task<Response>(const Request&)>;

/// The names under which browsers are served, beside addresses and local names. "*.example.com" covers the names in a
/// domain. `nullopt`: all names, for a server that TLS or a login protects.
using BrowserHosts = std::optional<std::vector<std::string>>;

bool is_loopback(std::string_view address);

struct ServerOptions {
    std::shared_ptr<runtime::Tls> tls{};  ///< null: plain HTTP
    std::size_t max_connections = 32;     ///< one more closes the one that has been idle longest, or is rejected
    /// Request line and headers; more gets 431. An OAuth token with many groups may have 64 KiB.
    std::size_t max_head_bytes = 80 * 1024;
    std::size_t max_body_bytes = 0;                     ///< more gets 413. 0: bodies are ignored
    std::size_t max_buffered_bytes = 64 * 1024 * 1024;  ///< of the bodies of all connections; more gets 503
    /// For a request's head, for its body, and for a write to progress.
    runtime::Duration request_timeout = std::chrono::seconds(10);
    runtime::Duration handler_timeout = std::chrono::minutes(2);  ///< the connection closes if a handler takes longer
    runtime::Duration idle_timeout = std::chrono::minutes(5);     ///< between requests
    /// Protects against web pages of other sites. Rejects methods other than GET and HEAD with a foreign Origin.
    bool rejects_foreign_sites = false;
    BrowserHosts browser_hosts{};
    Fields headers{};                 ///< of every response
    bool accepts_plain_http = false;  ///< beside `tls`, on the same port; handlers look at Caller::has_tls
    /// Makes the responses with which the server itself rejects a request. Null: plain text.
    std::function<Response(unsigned status, std::string message)> make_rejection{};
};

class Server {
 public:
    Server(runtime::Transport& transport, runtime::Shard& shard, ServerOptions options = {});
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;
    ~Server();  ///< Requires: stop() has completed, or the shards run no more (and still exist)

    /// Adds a route; see match_path() for patterns. The first route that matches serves a request. A route for GET also
    /// serves HEAD. Call before listen().
    void serve(Method method, std::string pattern, Handler handler);
    /// Serves the requests whose path matches no route. Without it they get 404 and the list of patterns.
    void serve_others(Handler handler);

    /// Returns the endpoint, with the port that was given where 0 was asked for. Errc::exists when the port is taken.
    /// Requires: on the shard. Call once.
    Result<runtime::Endpoint> listen(const runtime::Endpoint& endpoint);

    /// Closes the listener and all connections, and waits for the handlers that still run. Requires: on the shard.
    runtime::Task<void> stop();

 private:
    struct State;
    std::shared_ptr<State> state_;  // shared with the connections
};

}  // namespace moldau::http
