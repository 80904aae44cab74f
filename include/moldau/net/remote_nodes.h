#pragma once
// State that all channels of a node share: the cluster that their peers must belong to, and which peers were reported
// as unreachable. Used from every shard, so that a peer gets one log line however many channels lead to it.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/net/credentials.h>
#include <moldau/runtime/guarded.h>
#include <moldau/runtime/transport.h>

namespace moldau::net {

/// The client id of connections to other nodes.
inline constexpr std::string_view node_client_id = "moldau-node";
/// The client id of the schema registry's connections.
inline constexpr std::string_view registry_client_id = "moldau-registry";

enum class NodeRole : std::uint8_t { broker, controller };

/// The node that a channel must lead to.
struct RemoteNode {
    NodeRole role;
    NodeId id;  ///< negative: a bootstrap server, whose id is unknown
    runtime::Endpoint endpoint;
    bool check_cluster = true;    ///< false if each request carries the cluster id
    bool is_quorum_link = false;  ///< as in ClientOptions
};

class RemoteNodes {
 public:
    explicit RemoteNodes(std::string cluster_id = {}, Credentials for_brokers = {}, Credentials for_controllers = {})
        : cluster_id_(std::move(cluster_id)),
          for_brokers_(std::move(for_brokers)),
          for_controllers_(std::move(for_controllers)) {}

    const Credentials& credentials_for(NodeRole role) const {
        return role == NodeRole::broker ? for_brokers_ : for_controllers_;
    }

    const std::string& cluster_id() const { return cluster_id_; }

    /// Logs the failure, unless one of this node was logged recently.
    void report_unreachable(const RemoteNode& node, const Error& error, runtime::TimePoint now);
    /// Logs that the node is back, if a failure was logged.
    void report_reachable(const RemoteNode& node, runtime::TimePoint now);
    /// Returns the brokers whose last connection has failed, unless this node has stopped trying.
    std::vector<NodeId> unreachable_brokers(runtime::TimePoint now) const;

 private:
    struct Outage {
        runtime::TimePoint unreachable_until = runtime::TimePoint::min();
        bool is_logged = false;
        runtime::TimePoint next_line_at = runtime::TimePoint::min();
    };

    const std::string cluster_id_;
    const Credentials for_brokers_;
    const Credentials for_controllers_;
    runtime::Guarded<std::map<std::pair<NodeRole, NodeId>, Outage>> outages_;
};

}  // namespace moldau::net
