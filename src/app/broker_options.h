#pragma once
// What `moldau broker` is told: a file of Kafka's keys, or the configuration within; overrides of single keys.

#include <optional>
#include <string>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/cli/broker_arguments.h>
#include <moldau/config/properties.h>
#include <moldau/net/server.h>
#include <moldau/node/node.h>
#include <moldau/posix/transport.h>

#include "listeners.h"
#include "provided_stores.h"

namespace moldau::app {

using cli::BrokerArguments;

struct HttpOptions {
    std::optional<runtime::Endpoint> listener;  ///< `nullopt`: it is off
    bool is_optional = false;                   ///< nobody asked for it: the broker runs without it where it must
};

struct ServiceOptions : HttpOptions {
    std::string security;  ///< the listener whose TLS and users it shares. If empty, NodeSecurity::load() chooses one.
};

struct BrokerOptions {
    node::NodeOptions node;
    Listeners listeners;
    ProvidedStores provided_stores;
    HttpOptions http;
    ServiceOptions registry;
    ServiceOptions console;
    bool is_console_read_only = false;
    std::string cluster_name;
    std::size_t max_service_connections = 1024;  ///< of each; run_broker() may lower it
    net::ServerOptions server;
    net::ServerOptions controller_server;  ///< set by run_broker(): `server` with its own share of descriptors
    posix::SocketOptions sockets;
    std::optional<unsigned> shards;     ///< moldau.shards
    std::vector<std::string> warnings;  ///< for the operator, one line each
    std::vector<std::string> notes;     ///< the same, of what is as it should be
};

/// Where a broker without configuration keeps its data; empty where the environment names no place.
std::string default_data_directory();

/// Reads and checks everything; Errc::invalid names file or key, value and what to do. Errc::not_found when there is no
/// such file, Errc::io when it cannot be read.
Result<BrokerOptions> resolve(const BrokerArguments& arguments,
                              const std::string& default_directory = default_data_directory());

}  // namespace moldau::app
