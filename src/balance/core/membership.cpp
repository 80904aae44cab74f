#include "core/membership.h"

#include <moldau/metadata/enforced_settings.h>

namespace moldau::balance {

void Membership::observe(const metadata::Image& image, runtime::TimePoint now) {
    std::map<NodeId, bool> has_replicas;
    for (const auto& [id, broker] : image.brokers) has_replicas[id] = false;
    for (const auto& [name, topic] : image.topics_by_name)
        for (const auto& [index, partition] : topic->partitions)
            for (const NodeId id : partition.replicas) has_replicas[id] = true;
    std::erase_if(brokers_, [&](const auto& each) { return !has_replicas.contains(each.first); });
    const std::set<NodeId> drained = metadata::drained_brokers(image);
    for (const auto& [id, holds_any] : has_replicas) {
        const metadata::BrokerRegistration* registration = image.find_broker(id);
        const Broker seen{registration != nullptr && registration->active() ? registration->epoch : no_broker_epoch,
                          drained.contains(id), holds_any, now};
        Broker& known = brokers_.try_emplace(id, seen).first->second;
        if (known.epoch != seen.epoch || known.is_drained != seen.is_drained) known = seen;
        known.has_replicas = holds_any;
    }
}

std::set<NodeId> Membership::running() const {
    std::set<NodeId> ids;
    for (const auto& [id, broker] : brokers_)
        if (!broker.is_away()) ids.insert(id);
    return ids;
}

std::set<NodeId> Membership::lost(const Settings& settings, runtime::TimePoint now) const {
    std::set<NodeId> ids;
    if (settings.lost_after < runtime::Duration()) return ids;
    for (const auto& [id, broker] : brokers_)
        if (broker.is_away() && !broker.is_drained && now - broker.since >= settings.lost_after) ids.insert(id);
    return ids;
}

std::string Membership::unrest(const Settings& settings, runtime::TimePoint now) const {
    const std::set<NodeId> given_up = lost(settings, now);
    for (const auto& [id, broker] : brokers_) {
        if (broker.is_away() && (!broker.has_replicas || given_up.contains(id))) continue;
        if (broker.is_away() && broker.is_drained) return fmt::format("broker {} is drained", id);
        if (broker.is_away())
            return fmt::format("broker {} is away, but counts as lost only after moldau.balance.lost.broker.ms", id);
    }
    for (const auto& [id, broker] : brokers_)
        if (!broker.is_away() && now - broker.since < settings.settle_time)
            return fmt::format("the balancer has not yet seen broker {} run for as long as moldau.balance.settle.ms",
                               id);
    return "";
}

}  // namespace moldau::balance
