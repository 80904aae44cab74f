#include "broker_addresses.h"

namespace moldau::node {

void BrokerAddresses::on_registration(NodeId id, BrokerEpoch epoch, const runtime::Endpoint& name,
                                      runtime::TimePoint now) {
    Broker& broker = brokers_[id];
    if (broker.name != name) broker = {.name = name, .known_since = now};
    if (broker.epoch == epoch) return;
    broker.epoch = epoch;
    broker.registered_at = now;
    broker.is_reached = false;
}

void BrokerAddresses::on_contact(NodeId id, BrokerEpoch epoch, const std::string& address, runtime::TimePoint now) {
    const auto found = brokers_.find(id);
    if (found == brokers_.end() || found->second.epoch != epoch) return;
    Broker& broker = found->second;
    if (broker.address && broker.address != address) broker.moved_at = now;
    broker.address = address;
    broker.is_reached = true;
}

BrokerAddresses::State BrokerAddresses::state_of(NodeId id, runtime::Duration cache_time,
                                                 runtime::TimePoint now) const {
    const auto found = brokers_.find(id);
    if (found == brokers_.end()) return State::settled;
    const Broker& broker = found->second;
    if (!broker.is_reached && (broker.address || now - broker.known_since < longest_wait_for_first_contact))
        return State::unreached;
    return broker.moved_at && now - *broker.moved_at < cache_time ? State::moved : State::settled;
}

std::set<NodeId> BrokerAddresses::moved_brokers(runtime::Duration cache_time, runtime::TimePoint now) const {
    std::set<NodeId> moved;
    for (const auto& [id, broker] : brokers_) {
        const bool had_resolved_name = broker.address && broker.address != broker.name.host;
        const bool is_lost = !broker.is_reached && now - broker.registered_at >= time_for_contact;
        if (had_resolved_name && (is_lost || state_of(id, cache_time, now) == State::moved)) moved.insert(id);
    }
    return moved;
}

}  // namespace moldau::node
