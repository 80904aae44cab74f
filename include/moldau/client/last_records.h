#pragma once
// Finds the last records of a partition. On the session's shard.

#include <moldau/client/session.h>
#include <moldau/client/topic_partition.h>

namespace moldau::client {

/// Returns the offset from which a consumer gets the last `count` records before `end`, or `start` if there are fewer.
/// It reads them, because markers, aborted transactions and compaction leave offsets without a record.
runtime::Task<Outcome<Offset>> find_last_records(Session& session, TopicPartition partition, Offset start, Offset end,
                                                 std::int64_t count, bool read_committed);

}  // namespace moldau::client
