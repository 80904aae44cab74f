#include "replica_fetchers.h"

#include <utility>

namespace moldau::node {

ReplicaFetchers::ReplicaFetchers(runtime::Transport& transport, replication::PartitionTools& tools, NodeId self,
                                 const FetcherSettings& settings, decltype(FetcherPorts::truncate) truncate,
                                 decltype(FetcherPorts::save_log_starts) save_log_starts)
    : transport_(transport),
      tools_(tools),
      self_(self),
      settings_(settings),
      members_{.active = std::make_shared<replication::ActiveBrokers>(),
               .endpoints = std::make_shared<std::map<NodeId, runtime::Endpoint>>()},
      ports_{.endpoint_of =
                 [this](NodeId broker) {
                     const auto found = members_.endpoints->find(broker);
                     return found == members_.endpoints->end() ? std::nullopt : std::optional(found->second);
                 },
             .own_epoch = [this] { return members_.own_epoch; },
             .truncate = std::move(truncate),
             .save_log_starts = std::move(save_log_starts)} {}

void ReplicaFetchers::set_members(ClusterMembers members) {
    members_ = std::move(members);
    tools_.brokers = members_.active;
}

void ReplicaFetchers::assign(const PartitionKey& key, const std::shared_ptr<replication::Partition>& partition,
                             const replication::Assignment& assignment) {
    if (assignment.leader == self_) {
        drop(key);
        return partition->lead(assignment);
    }
    const auto before = followed_.find(key);
    if (before != followed_.end() && before->second.leader == assignment.leader &&
        before->second.epoch == assignment.leader_epoch)
        return;
    drop(key);
    partition->follow(assignment.leader_epoch);
    if (assignment.leader == no_node) return;
    std::unique_ptr<ReplicaFetcher>& fetcher = fetchers_[assignment.leader];
    if (!fetcher)
        fetcher =
            std::make_unique<ReplicaFetcher>(transport_, tools_.shard, self_, assignment.leader, settings_, ports_);
    followed_[key] = {assignment.leader, assignment.leader_epoch};
    fetcher->follow(key, partition, assignment.leader_epoch);
}

void ReplicaFetchers::drop(const PartitionKey& key) {
    const auto followed = followed_.find(key);
    if (followed == followed_.end()) return;
    fetchers_.at(followed->second.leader)->unfollow(key);
    followed_.erase(followed);
}

runtime::Task<void> ReplicaFetchers::close() {
    for (const auto& [leader, fetcher] : fetchers_) co_await fetcher->close();
}

}  // namespace moldau::node
