#pragma once
// Reads the layout of a cluster and its running moves. On the command's shard.

#include <moldau/client/admin/layout.h>
#include <moldau/client/session.h>
#include <moldau/protocol/messages/describe_log_dirs.h>

namespace moldau::client {

struct ClusterLayout {
    Layout layout;
    Moves running;
};

/// Fails unless the user sees all topics.
runtime::Task<Outcome<ClusterLayout>> fetch_layout(Session& session);

/// A running move as the controller lists it.
struct ReplicaChange {
    BrokerIds replicas;  ///< the old and the new ones
    BrokerIds adding;
    BrokerIds removing;
};
using ReplicaChanges = std::map<TopicPartition, ReplicaChange>;
runtime::Task<Outcome<ReplicaChanges>> fetch_reassignments(Session& session);

/// Returns the running moves without sizes.
runtime::Task<Outcome<Moves>> fetch_running_moves(Session& session);

/// `partitions`: those that are to be listed; null for all.
runtime::Task<Outcome<Answer<protocol::DescribeLogDirsResponse>>> describe_log_directories(
    Session& session, NodeId broker, const TopicPartitionSet* partitions);

struct BrokerStorage {
    std::map<TopicPartition, std::int64_t> sizes;
    std::int64_t room_bytes = 0;  ///< free space above a reserve
    bool is_cordoned = false;
};

/// `partitions`: those whose sizes are wanted; null for all.
runtime::Task<Outcome<BrokerStorage>> fetch_storage(Session& session, NodeId broker,
                                                    const TopicPartitionSet* partitions);

/// Returns for each move the bytes that its new replicas still lack. Refreshes the session's brokers.
runtime::Task<Outcome<std::map<TopicPartition, std::int64_t>>> fetch_missing_bytes(Session& session,
                                                                                   const Moves& running);

}  // namespace moldau::client
