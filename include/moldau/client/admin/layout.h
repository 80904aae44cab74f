#pragma once
// Where a cluster keeps its replicas, and moves that change it. Pure.

#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/client/topic_partition.h>

namespace moldau::client {

using BrokerIds = std::vector<NodeId>;  ///< the first is the preferred leader

struct LayoutBroker {
    enum class State : std::uint8_t { running, cordoned, stopped };
    State state = State::running;
    std::string rack{};
    std::int64_t room_bytes = std::numeric_limits<std::int64_t>::max();  ///< for new replicas
};

struct LayoutPartition {
    TopicPartition name;
    BrokerIds replicas;  ///< during a move: its target
    std::int64_t size_bytes = 0;
    bool has_leader = true;
};

struct Layout {
    std::map<NodeId, LayoutBroker> brokers;   ///< the registered ones
    std::vector<LayoutPartition> partitions;  ///< sorted by name

    /// Returns null if there is no such partition.
    const LayoutPartition* find(const TopicPartition& name) const;
};

struct Move {
    BrokerIds from;
    BrokerIds to;
    std::int64_t size_bytes = 0;

    /// Returns the brokers that copy the partition.
    BrokerIds added() const;
    friend bool operator==(const Move&, const Move&) = default;
};

using Moves = std::map<TopicPartition, Move>;

/// Returns the names of the topics, each once.
std::vector<std::string> topics_of(const Moves& moves);

/// Returns the planned moves together with the running ones.
Moves with_running(Moves planned, const Moves& running);

}  // namespace moldau::client
