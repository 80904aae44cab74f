#pragma once
// What is wrong with a cluster, and what an operator can do about it. Pure.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/client/admin/balancer.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/disks.h>
#include <moldau/client/admin/hanging.h>
#include <moldau/client/admin/quorum.h>
#include <moldau/client/admin/replication.h>
#include <moldau/client/admin/stuck_moves.h>

namespace moldau::client {

struct Problem {
    std::string_view kind;  ///< for programs
    std::string message;
    std::string remedy;
    std::vector<NodeId> nodes{};
    std::vector<TopicPartition> partitions{};
};

/// The oldest segment of a partition, if its latest timestamp is in the future.
struct FutureSegment {
    Timestamp timestamp{0};
    Offset end{0};
};

/// What the cluster tells of itself.
struct ClusterState {
    RegisteredBrokers brokers;
    ClusterInfo metadata;  ///< of all topics
    ReplicationTargets targets;
    Outcome<Quorum> quorum;
    std::vector<UnusableDisk> unusable_disks;
    bool can_add_voters = false;                      ///< by kraft.version
    bool has_topics = true;                           ///< false if only controllers could be asked
    std::size_t configured_controllers = 0;           ///< in the longest controller.quorum.bootstrap.servers of a node
    std::vector<runtime::Endpoint> other_clusters{};  ///< bootstrap addresses that lead to another quorum
    std::map<NodeId, std::string> unreachable{};      ///< active brokers, with the error at their advertised address
    StuckMoves stuck_moves{};
    std::vector<OpenTransaction> hanging_transactions{};
    std::map<std::string, std::string> failed_checks{};  ///< errors by subject, such as "the moves"
    std::vector<Problem> tail_problems{};
    std::vector<Problem> certificate_problems{};
    std::vector<Problem> mirror_problems{};
    std::vector<Problem> remote_problems{};
    std::vector<Problem> table_problems{};
    std::vector<Problem> table_notices{};
    Outcome<std::set<NodeId>> drained{};
    std::optional<Outcome<BalancerStatus>> balancer{};  ///< absent if the cluster has none, or was not asked
    std::string name{};                                 ///< of the cluster; may be empty
    std::map<TopicPartition, FutureSegment> future_segments{};
    Outcome<> all_topics{};  ///< fails if `metadata` may lack topics
};

/// Returns causes before their effects: disks, controllers, brokers, partitions.
std::vector<Problem> find_problems(const ClusterState& state);

/// Returns the states that an operator has chosen and must not forget, such as a drain. The cluster is healthy with
/// them, because a restart of a drained broker waits for the health.
std::vector<Problem> find_notices(const ClusterState& state);

}  // namespace moldau::client
