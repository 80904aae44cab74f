#include <algorithm>

#include <moldau/client/admin/layout.h>

namespace moldau::client {

const LayoutPartition* Layout::find(const TopicPartition& name) const {
    const auto found = std::ranges::lower_bound(partitions, name, {}, &LayoutPartition::name);
    return found != partitions.end() && found->name == name ? &*found : nullptr;
}

BrokerIds Move::added() const {
    BrokerIds brokers = to;
    std::erase_if(brokers, [this](NodeId broker) { return std::ranges::count(from, broker) > 0; });
    return brokers;
}

std::vector<std::string> topics_of(const Moves& moves) {
    std::vector<std::string> topics;
    for (const auto& [name, move] : moves)
        if (topics.empty() || topics.back() != name.topic) topics.push_back(name.topic);
    return topics;
}

Moves with_running(Moves planned, const Moves& running) {
    for (const auto& [name, move] : running) planned.try_emplace(name, move).first->second.from = move.from;
    return planned;
}

}  // namespace moldau::client
