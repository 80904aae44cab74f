#pragma once
// Deletes the first records of partitions. On the command's shard.

#include <map>

#include <moldau/client/outage.h>
#include <moldau/client/session.h>
#include <moldau/client/topic_partition.h>

namespace moldau::client {

/// Has each partition begin at its offset in `new_starts`. Asks each leader for its own; tries again while that may
/// help, until the session's timeout. Returns the partitions that failed.
runtime::Task<std::map<TopicPartition, Failure>> delete_records(Session& session, PartitionOffsets new_starts,
                                                                Outage& outage);

}  // namespace moldau::client
