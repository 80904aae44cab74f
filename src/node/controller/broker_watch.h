#pragma once
// Finds brokers whose process is gone long before their session ends: when the connection of a broker's heartbeats is
// lost and its port refuses connections, no process can be there. Owned by Control, on its shard. Each controller
// watches, so that a new active one knows which ports were open.
//
// A refusal alone proves nothing: a broker may open its port late, or a firewall may stand in between. It counts for a
// port that has accepted a connection of this controller since the broker was unfenced, or if the broker is silent,
// too.

#include <functional>
#include <map>
#include <set>
#include <string>

#include <moldau/metadata/image.h>
#include <moldau/net/service.h>
#include <moldau/runtime/transport.h>

#include "broker_addresses.h"

namespace moldau::node {

class BrokerWatch {
 public:
    struct Ports {
        std::function<const metadata::Image&()> image;  ///< committed
        std::function<bool()> is_active;                ///< this node's controller decides
        std::function<void(NodeId broker, BrokerEpoch epoch)> fence;
    };

    /// `listener`: by which brokers reach each other. `self`: is not watched.
    BrokerWatch(runtime::Transport& transport, runtime::Shard& shard, NodeId self, std::string listener, Ports ports);

    /// A heartbeat came by that connection.
    void on_heartbeat(NodeId broker, BrokerEpoch epoch, net::Peer& peer);
    /// The controller's port of that node refuses, and was open before. If the node is also a broker, that is the same
    /// process.
    void on_controller_gone(NodeId node);
    /// Another process registers as that broker. It was most likely started in place of the last one, whose connection
    /// is gone.
    void on_successor(NodeId broker);
    /// This node's controller became active: brokers that do not turn to it soon may have died with the last one.
    void on_activation();

    /// Returns the brokers to which leadership must not return yet, and logs each reason once. `cache_time`: how long
    /// clients may keep a former address.
    std::set<NodeId> unsettled_brokers(runtime::Duration cache_time);
    std::set<NodeId> moved_brokers(runtime::Duration cache_time) const {
        return addresses_.moved_brokers(cache_time, shard_.now());
    }

    /// Runs until close().
    runtime::Task<void> run(runtime::Gate::Hold hold);
    void close();

 private:
    enum class State : std::uint8_t {
        watched,
        fenced_here,  ///< that is not committed yet
        fenced,       ///< because of its port
        exempt,       ///< it was fenced, and lived: its port says nothing
    };
    struct Watched {
        BrokerEpoch epoch = no_broker_epoch;
        runtime::Endpoint endpoint = {};  ///< set once the broker was unfenced
        bool has_accepted = false;
        bool has_successor = false;
        bool is_awaited = false;  ///< it has sent no heartbeat since this controller became active
        State state = State::watched;
        std::uint64_t connection = 0;  ///< of the last heartbeat; 0: it was lost, or none came
        runtime::TimePoint heard_at{};
        runtime::TimePoint refused_at = runtime::TimePoint::min();
        runtime::TimePoint examine_at = runtime::never;
        BrokerAddresses::State logged_address_state = BrokerAddresses::State::settled;
    };

    void update();
    runtime::Task<void> look_at_new_ports();
    runtime::Task<void> examine_suspects();
    /// 0: no refusal proves anything.
    static int needed_refusals(const Watched& watched);
    runtime::Task<bool> is_gone(NodeId id);
    enum class Port : std::uint8_t { open, refuses, silent };
    runtime::Task<Port> probe(NodeId id, Watched watched);
    bool another_was_refused(NodeId id) const;
    runtime::TimePoint next_look() const;

    runtime::Transport& transport_;
    runtime::Shard& shard_;
    const NodeId self_;
    const std::string listener_;
    const Ports ports_;
    std::map<NodeId, Watched> watched_;  ///< brokers that are unfenced, or send heartbeats
    BrokerAddresses addresses_;
    runtime::TimePoint activated_at_{};
    bool closing_ = false;
    runtime::Signal changed_;
};

}  // namespace moldau::node
