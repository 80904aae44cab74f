#pragma once
// Brings changes of in-sync replicas to the controller: all that are waiting in one request, one request at a time.
// Owned by the node, on the first shard.

#include <functional>
#include <map>

#include <moldau/node/active_controller.h>
#include <moldau/node/event_log.h>
#include <moldau/node/view.h>
#include <moldau/replication/followers.h>

#include "follower_session.h"

namespace moldau::node {

class IsrChanges {
 public:
    using Answered = std::function<void(const PartitionKey& key, const replication::IsrAnswer& answer)>;

    /// `view`: of `shard`.
    IsrChanges(runtime::Shard& shard, ActiveController& controller, NodeId self, const View& view, Answered answered);

    void set_broker_epoch(BrokerEpoch epoch) { broker_epoch_ = epoch; }
    void add(const PartitionKey& key, replication::IsrChange change);
    /// Runs until close().
    runtime::Task<void> run(runtime::Gate::Hold hold);
    void close();

 private:
    std::map<PartitionKey, replication::IsrChange> take_some();
    runtime::Task<void> ask(std::map<PartitionKey, replication::IsrChange> changes);
    void log_change(const PartitionKey& key, const replication::IsrChange& change);

    runtime::Shard& shard_;
    ActiveController& controller_;
    const NodeId self_;
    const View& view_;
    const Answered answered_;
    EventLog events_;
    BrokerEpoch broker_epoch_ = no_broker_epoch;
    std::map<PartitionKey, replication::IsrChange> waiting_;
    PartitionKey last_taken_;
    bool closing_ = false;
    runtime::Signal changed_;
};

}  // namespace moldau::node
