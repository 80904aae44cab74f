#pragma once
// Runs the schema registry, the console and the checks of records, each with a thread of its own. Owned by the broker;
// on the first shard.

#include <memory>
#include <vector>

#include <moldau/broker/broker.h>
#include <moldau/http/service.h>
#include <moldau/posix/shards.h>
#include <moldau/validation/validation.h>

#include "node_security.h"

namespace moldau::app {

class Services {
 public:
    Services(const BrokerOptions& options, NodeSecurity& security, broker::Broker& broker,
             std::span<runtime::Shard* const> shards);
    ~Services();

    /// Starts the services that have a listener. Requires: the broker serves clients.
    runtime::Task<Result<>> start();
    runtime::Task<void> stop();
    void start_validation(const node::Node& node);
    /// The checks of records go on after stop(), while the broker hands its leaderships over.
    runtime::Task<void> stop_validation();
    /// Ends the threads. Requires: both stops have completed; not on a shard.
    void join();

    /// Returns their part of /metrics.
    runtime::Task<std::string> metrics();

 private:
    struct Running;
    struct Kind;
    using Make = std::function<std::unique_ptr<http::Service>(const http::Host&)>;

    runtime::Task<Result<>> start(const Kind& kind, const ServiceOptions& options, Make make);
    registry::Brokers own_brokers() const;
    http::KafkaListener describe(const std::string& listener) const;

    const BrokerOptions& options_;
    NodeSecurity& security_;
    api::ApiServices& apis_;
    runtime::Shard& first_;
    runtime::Transport& transport_;
    std::vector<std::unique_ptr<Running>> running_;  ///< in the order of their start
    std::optional<posix::Shards> schemas_thread_;
    std::unique_ptr<runtime::Workers> content_workers_;
    std::unique_ptr<validation::Validation> validation_;  ///< null on a node that is only a controller
    bool is_started_ = false;
};

}  // namespace moldau::app
