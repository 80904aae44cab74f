#pragma once
// Tells the partitions of one shard who leads them, and copies those that other brokers lead. Owned by the partition
// manager; lives on that shard.

#include <map>
#include <memory>

#include "replica_fetcher.h"

namespace moldau::node {

/// Other brokers as replicas see them.
struct ClusterMembers {
    std::shared_ptr<const replication::ActiveBrokers> active;
    std::shared_ptr<const std::map<NodeId, runtime::Endpoint>> endpoints;
    BrokerEpoch own_epoch = no_broker_epoch;
};

class ReplicaFetchers {
 public:
    ReplicaFetchers(runtime::Transport& transport, replication::PartitionTools& tools, NodeId self,
                    const FetcherSettings& settings, decltype(FetcherPorts::truncate) truncate,
                    decltype(FetcherPorts::save_log_starts) save_log_starts);

    void set_members(ClusterMembers members);
    void assign(const PartitionKey& key, const std::shared_ptr<replication::Partition>& partition,
                const replication::Assignment& assignment);
    /// Before the partition is closed.
    void drop(const PartitionKey& key);
    runtime::Task<void> close();

 private:
    struct Place {
        NodeId leader;
        LeaderEpoch epoch;
    };

    runtime::Transport& transport_;
    replication::PartitionTools& tools_;
    const NodeId self_;
    const FetcherSettings settings_;
    ClusterMembers members_;
    const FetcherPorts ports_;
    std::map<PartitionKey, Place> followed_;
    std::map<NodeId, std::unique_ptr<ReplicaFetcher>> fetchers_;  ///< by leader
};

}  // namespace moldau::node
