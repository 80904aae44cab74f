#pragma once
// Offsets and sizes for lists and charts. A page shows the rest if these are missing, so failures only leave gaps.
// On the console's shard.

#include <map>
#include <optional>

#include <moldau/client/schemas_topic.h>
#include <moldau/client/session.h>
#include <moldau/client/topic_partition.h>

namespace moldau::console {

/// Returns whether the cluster or its schema registry keeps the topic for itself. Requires: `cluster` has it.
inline bool is_internal(const client::ClusterInfo& cluster, const std::string& topic) {
    return cluster.topics.at(topic).internal || topic == client::schemas_topic;
}

/// Fetches the metadata of one topic, or of all. Returns the partitions.
runtime::Task<client::Outcome<client::TopicPartitionSet>> fetch_partitions(client::Session& session,
                                                                           std::optional<std::string> topic);

/// Leaves out the partitions that have no leader, or that the session does not know.
runtime::Task<client::PartitionOffsets> read_offsets(client::Session& session, client::TopicPartitionSet partitions,
                                                     Timestamp time);

using PartitionSizes = std::map<client::TopicPartition, std::int64_t>;

/// Returns the sizes at the leaders; `nullopt` if the user may not describe the cluster.
runtime::Task<std::optional<PartitionSizes>> read_sizes(client::Session& session,
                                                        const client::TopicPartitionSet& partitions);

/// Two counts of a partition can be compared only if its leader is the same.
struct WrittenBytes {
    PartitionSizes counts;
    std::map<client::TopicPartition, NodeId> leaders;
    // The sums of other counters of these leaders.
    std::int64_t read_bytes = 0;
    std::int64_t commit_time_us = 0;
    std::int64_t timed_commits = 0;
};

/// Returns the leaders' counters, which retention does not lower; `nullopt` if the user may not describe the cluster.
runtime::Task<std::optional<WrittenBytes>> read_written_bytes(client::Session& session,
                                                              const client::TopicPartitionSet& partitions);

}  // namespace moldau::console
