#pragma once
// Tells the partitions of one shard who leads them, and copies those that other brokers lead. Shared by the
// partition managers of all log directories; lives on that shard.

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
    ReplicaFetchers(runtime::Transport& transport, runtime::Shard& shard, NodeId self, const FetcherSettings& settings);

    void set_members(ClusterMembers members) { members_ = std::move(members); }
    /// Requires: `directory` lives until close() has completed.
    void assign(const PartitionKey& key, const std::shared_ptr<replication::Partition>& partition,
                const replication::Assignment& assignment, const DirectoryPorts& directory);
    /// Before the partition is closed. Another directory may have a new replica with that key by then.
    void drop(const PartitionKey& key, const replication::Partition& partition);
    runtime::Task<void> close();

 private:
    struct Place {
        NodeId leader;
        LeaderEpoch epoch;
        const replication::Partition* partition;
    };

    void unfollow(const PartitionKey& key);

    runtime::Transport& transport_;
    runtime::Shard& shard_;
    const NodeId self_;
    const FetcherSettings settings_;
    ClusterMembers members_;
    const FetcherPorts ports_;
    std::map<PartitionKey, Place> followed_;
    std::map<NodeId, std::unique_ptr<ReplicaFetcher>> fetchers_;  ///< by leader
};

}  // namespace moldau::node
