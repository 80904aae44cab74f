// Who leads this node's partitions.

#include <utility>

#include <moldau/runtime/by_shard.h>

#include "partition_manager.h"

namespace moldau::node {

using replication::Partition;
using runtime::Task;

Task<void> PartitionManager::assign(std::vector<Change> changes) {
    co_await runtime::by_shard(
        shard_, {"changing the leaders of replicas", std::chrono::microseconds(20)}, std::move(changes),
        [](const Change& each) -> runtime::Shard& { return each.partition->shard(); },
        [this](const std::vector<Change>& of_shard) {
            for (const Change& each : of_shard)
                fetchers_[each.partition->shard().index()]->assign(each.key, each.partition, each.assignment,
                                                                   directory_ports_);
        });
}

Task<void> PartitionManager::tell_members(const metadata::Image& image) {
    replication::ActiveBrokers active;
    std::map<NodeId, runtime::Endpoint> endpoints;
    for (const auto& [id, broker] : image.brokers) {
        if (broker.active()) active.emplace(id, broker.epoch);
        if (const metadata::Endpoint* endpoint = broker.find_endpoint(replication_.listener))
            endpoints.emplace(id, runtime::Endpoint{endpoint->host, endpoint->port});
    }
    const metadata::BrokerRegistration* self = image.find_broker(self_);
    const ClusterMembers members{
        .active = std::make_shared<const replication::ActiveBrokers>(std::move(active)),
        .endpoints = std::make_shared<const std::map<NodeId, runtime::Endpoint>>(std::move(endpoints)),
        .own_epoch = self == nullptr ? no_broker_epoch : self->epoch};
    for (std::size_t i = 0; i < fetchers_.size(); ++i)
        co_await runtime::call_on(shard_, world_.shard(i), [this, i, &members] {
            tools_[i]->brokers = members.active;
            fetchers_[i]->set_members(members);
        });
}

Task<void> PartitionManager::truncate_mirrors(std::vector<Truncation> truncations) {
    if (const auto hold = tasks_.enter()) static_cast<void>(co_await truncate(shard_, std::move(truncations)));
}

void PartitionManager::on_isr_answer(const PartitionKey& key, const replication::IsrAnswer& answer) {
    if (const auto* open = table_.find(key))
        (*open)->shard().post([partition = *open, answer] { partition->on_isr_answer(answer); });
}

}  // namespace moldau::node
