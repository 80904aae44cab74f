#pragma once
// The registered controllers and brokers, among them those that are fenced. On the command's shard.

#include <map>
#include <optional>
#include <string>

#include <moldau/client/session.h>

namespace moldau::client {

struct RegisteredBroker {
    runtime::Endpoint endpoint;  ///< its listener for clients
    std::optional<std::string> rack;
    bool is_fenced = false;
};

struct RegisteredBrokers {
    std::string cluster_id;
    std::map<NodeId, RegisteredBroker> by_id;
};

/// Fails if the session is at a controller's listener.
Outcome<> require_broker(const Session& session);

/// Moldau's controllers list the brokers, too. Apache Kafka's do not: the result is empty then.
runtime::Task<Outcome<RegisteredBrokers>> fetch_brokers(Session& session);

runtime::Task<Outcome<>> unregister_broker(Session& session, NodeId broker);

struct RegisteredControllers {
    std::string cluster_id;
    NodeId active = no_node;
    std::map<NodeId, runtime::Endpoint> by_id;
};

/// Requires: session.is_at_controller().
runtime::Task<Outcome<RegisteredControllers>> fetch_controllers(Session& session);

/// Moves a session that is at a controller to the active one, if that is known and can be reached. Controllers do not
/// forward requests as brokers do.
runtime::Task<Outcome<>> connect_to_active_controller(Session& session);

}  // namespace moldau::client
