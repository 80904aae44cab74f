#pragma once
// The commands that move replicas and leaders, as data.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <moldau/client/admin/layout.h>

#include "topics/partition_filter.h"

namespace moldau::cli {

struct MoveOptions {
    bool execute = false;                         ///< otherwise the plan is only shown
    bool waits = true;                            ///< until the moves have ended
    std::optional<std::size_t> throttle_bytes{};  ///< per second and broker
};

/// Has a file, or filters with either `replicas` or `from` and `to`.
struct PartitionMove {
    std::string file;
    std::vector<PartitionFilter> filters;
    BrokerIds replicas;
    NodeId from = no_node;
    NodeId to = no_node;
    bool allows_fewer_replicas = false;
    MoveOptions options;
};

/// Moves replicas between the log directories of one broker.
struct DirectoryMove {
    std::vector<PartitionFilter> filters;
    NodeId broker = no_node;
    std::string directory;
    MoveOptions options;
};

struct PartitionMoves {
    bool waits = false;
};

struct PartitionCancel {
    std::vector<PartitionFilter> filters;  ///< none: all
};

struct PartitionElect {
    std::vector<PartitionFilter> filters;  ///< none: all
    bool is_unclean = false;
};

struct ClusterBalance {
    std::size_t min_replication_factor = 0;
    MoveOptions options;
};

struct ClusterDecommission {
    BrokerIds brokers;
    MoveOptions options;
};

struct ClusterDrain {
    NodeId broker = no_node;
    bool is_undone = false;
};

enum class BalancerVerb : std::uint8_t { status, enable, disable, pause, resume };

struct TopicReplication {
    std::vector<std::string> names;
    std::size_t factor = 0;
    MoveOptions options;
};

using MoveCommand = std::variant<PartitionMove, DirectoryMove, PartitionMoves, PartitionCancel, PartitionElect,
                                 ClusterBalance, ClusterDecommission, ClusterDrain, TopicReplication, BalancerVerb>;

}  // namespace moldau::cli
