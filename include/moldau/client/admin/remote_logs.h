#pragma once
// Asks the brokers about their tiered replicas, and finds the problems in their reports. On the session's shard.

#include <map>
#include <string>
#include <vector>

#include <moldau/client/admin/problems.h>

namespace moldau::client {

struct RemoteReplica {
    NodeId broker;
    bool is_leader = false;
    std::int64_t remote_bytes = 0;
    std::int64_t backlog_bytes = 0;
    Offset local_start{0};
    Offset gap = no_offset;  ///< the first offset that is in neither tier
    std::int64_t failing_ms = 0;
    std::string problem{};
    std::string ending_problem{};  ///< why the leader cannot end the tiering yet
};

struct RemoteOverview {
    std::multimap<TopicPartition, RemoteReplica> replicas;
    std::int64_t backup_failing_ms = 0;
    std::string backup_problem{};
    std::string backup_omission{};                     ///< of a backup that is complete otherwise
    std::map<NodeId, std::string> backup_obstacles{};  ///< by the broker whose settings prevent backups
    std::map<NodeId, std::string> store_problems{};
    bool is_locked_out = false;  ///< the store has a backup from another copy of the cluster's disks
    TopicId other_generation{};  ///< for which removals wait; zero if none do

    /// Returns the leader's report; null if the partition is not tiered, or its leader has not responded.
    const RemoteReplica* leader_of(const TopicPartition& partition) const;
};

/// Asks the brokers that the session knows, about `topics` or about all. Leaves out those that do not respond, or are
/// no Moldau.
runtime::Task<RemoteOverview> fetch_remote_logs(Session& session, std::optional<std::vector<std::string>> topics = {});

std::vector<Problem> find_remote_problems(const RemoteOverview& overview);

}  // namespace moldau::client
