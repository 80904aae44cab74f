#pragma once
// For work that one broker does for the cluster: which broker does it, and how it reaches the others.

#include <string_view>

#include <moldau/client/net_connector.h>
#include <moldau/client/session.h>
#include <moldau/node/node.h>

namespace moldau::background {

/// Returns whether `broker` is the active one with the lowest id, among those that announce `feature` if one is named.
bool has_duty(const metadata::Image& image, NodeId broker, std::string_view feature = {});

/// Returns the advertised address of the listener that other brokers use. Requires: the node is a broker.
runtime::Endpoint own_endpoint(const node::NodeOptions& node);

/// A session with the own cluster that begins at this broker and logs in as it. On one shard.
struct OwnClient {
    OwnClient(runtime::Shard& shard, const node::NodeOptions& node, runtime::Transport& local,
              std::string_view client_id, runtime::Duration timeout);

    client::NetConnector connector;
    client::Session session;
};

}  // namespace moldau::background
