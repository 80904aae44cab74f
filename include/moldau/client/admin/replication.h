#pragma once
// How well partitions are replicated, by the rules of kafka-topics.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/client/session.h>
#include <moldau/client/topic_partition.h>

namespace moldau::client {

/// What the replication of a partition is compared with.
struct ReplicationTargets {
    std::map<std::string, std::int32_t> min_insync_replicas;  ///< by topic
    std::map<TopicPartition, std::size_t> adding_replicas;  ///< copied for a reassignment, and not expected in sync yet
    /// Brokers that do not respond while no controller is active. Nobody fences them, so the metadata still has them
    /// as leaders and in sync.
    std::set<NodeId> silent_brokers{};
};

/// Asks for the targets of the topics. On the command's shard.
runtime::Task<Outcome<ReplicationTargets>> fetch_replication_targets(Session& session, std::vector<std::string> topics);

/// Returns targets without min.insync.replicas, for all topics that the session knows. It asks for moves only if one of
/// these has a replica that is not in sync, which needs Describe on the cluster.
runtime::Task<ReplicationTargets> fetch_move_targets(Session& session);

struct ReplicationState {
    bool is_unavailable = false;  ///< has no leader, or one that is not active or cannot use its files
    bool is_under_replicated = false;
    bool is_under_min_isr = false;  ///< fewer replicas in sync than min.insync.replicas, or no leader
    bool is_at_min_isr = false;

    /// Names the worst that is true of it: "offline", "under-min-isr", "under-replicated" or "ok".
    std::string_view name() const;
};

/// Pure.
ReplicationState replication_state(const ClusterInfo& cluster, const ReplicationTargets& targets,
                                   const TopicPartition& name, const PartitionInfo& partition);

}  // namespace moldau::client
