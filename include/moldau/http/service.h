#pragma once
// An HTTP service beside the broker: the schema registry or the console. app gives each a thread of its own. Once the
// broker is ready it constructs the service there and calls listen(). It calls stop() before the broker stops.

#include <memory>
#include <string>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/http/server.h>
#include <moldau/http/users.h>
#include <moldau/runtime/tls.h>
#include <moldau/runtime/workers.h>

namespace moldau::http {

/// A Kafka listener of this node, as a client without credentials of the node reaches it.
struct KafkaListener {
    std::string name;
    runtime::Endpoint endpoint;
    std::shared_ptr<runtime::Tls> tls{};    ///< verifies brokers and has no certificate of its own; null: no TLS
    std::vector<std::string> mechanisms{};  ///< such as "SCRAM-SHA-256"; empty: no SASL
};

/// The node's part of a service. All references outlive the service.
struct Host {
    runtime::Shard& shard;  ///< the service's own
    runtime::Transport& transport;
    NodeId node_id;
    std::shared_ptr<runtime::Tls> tls;  ///< for the HTTP listener; null: plain HTTP
    std::size_t max_connections;        ///< of the HTTP listener
    KafkaListener listener;             ///< whose TLS settings and users the service shares
    Users& users;                       ///< of `listener`; on `shard`
    runtime::Workers* workers;          ///< for logins at brokers; may be null
    BrowserHosts browser_hosts{};       ///< for the HTTP listener
};

class Service {
 public:
    virtual ~Service() = default;  ///< Requires: stop() has completed, and the shard runs no more

    /// Returns the endpoint, with the port that was given where 0 was asked for. Errc::exists when the port is taken.
    /// Requires: on the service's shard.
    virtual Result<runtime::Endpoint> listen(const runtime::Endpoint& endpoint) = 0;

    /// Closes all connections and waits for the service's tasks. Also called after listen() has failed. Requires: on
    /// the service's shard.
    virtual runtime::Task<void> stop() = 0;

    /// Appends its part of /metrics in Prometheus' text format. Requires: on the service's shard.
    virtual void write_metrics(std::string& /*out*/) const {}
};

}  // namespace moldau::http
