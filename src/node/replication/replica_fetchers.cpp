#include "replica_fetchers.h"

#include <utility>

namespace moldau::node {

ReplicaFetchers::ReplicaFetchers(runtime::Transport& transport, runtime::Shard& shard, NodeId self,
                                 const FetcherSettings& settings)
    : transport_(transport),
      shard_(shard),
      self_(self),
      settings_(settings),
      members_{.active = std::make_shared<replication::ActiveBrokers>(),
               .endpoints = std::make_shared<std::map<NodeId, runtime::Endpoint>>()},
      ports_{.endpoint_of =
                 [this](NodeId broker) {
                     const auto found = members_.endpoints->find(broker);
                     return found == members_.endpoints->end() ? std::nullopt : std::optional(found->second);
                 },
             .own_epoch = [this] { return members_.own_epoch; }} {}

void ReplicaFetchers::assign(const PartitionKey& key, const std::shared_ptr<replication::Partition>& partition,
                             const replication::Assignment& assignment, const DirectoryPorts& directory) {
    if (assignment.leader == self_) {
        unfollow(key);
        return partition->lead(assignment);
    }
    const auto before = followed_.find(key);
    if (before != followed_.end() && before->second.leader == assignment.leader &&
        before->second.epoch == assignment.leader_epoch && before->second.partition == partition.get())
        return;
    unfollow(key);
    partition->follow(assignment.leader_epoch);
    if (assignment.leader == no_node) return;
    std::unique_ptr<ReplicaFetcher>& fetcher = fetchers_[assignment.leader];
    if (!fetcher)
        fetcher = std::make_unique<ReplicaFetcher>(transport_, shard_, self_, assignment.leader, settings_, ports_);
    followed_[key] = {assignment.leader, assignment.leader_epoch, partition.get()};
    fetcher->follow(key, partition, assignment.leader_epoch, directory);
}

void ReplicaFetchers::drop(const PartitionKey& key, const replication::Partition& partition) {
    const auto followed = followed_.find(key);
    if (followed != followed_.end() && followed->second.partition == &partition) unfollow(key);
}

void ReplicaFetchers::unfollow(const PartitionKey& key) {
    const auto followed = followed_.find(key);
    if (followed == followed_.end()) return;
    fetchers_.at(followed->second.leader)->unfollow(key);
    followed_.erase(followed);
}

runtime::Task<void> ReplicaFetchers::close() {
    for (const auto& [leader, fetcher] : fetchers_) co_await fetcher->close();
}

}  // namespace moldau::node
