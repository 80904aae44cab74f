#include "balance/layout.h"

#include <algorithm>

namespace moldau::cli {

const LayoutPartition* Layout::find(const TopicPartition& name) const {
    const auto found = std::ranges::lower_bound(partitions, name, {}, &LayoutPartition::name);
    return found != partitions.end() && found->name == name ? &*found : nullptr;
}

BrokerIds Move::added() const {
    BrokerIds brokers = to;
    std::erase_if(brokers, [this](NodeId broker) { return std::ranges::count(from, broker) > 0; });
    return brokers;
}

}  // namespace moldau::cli
