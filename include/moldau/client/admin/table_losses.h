#pragma once
// Finds the records that a command would remove before the table of their topic has them. On the session's shard.

#include <map>
#include <string>
#include <vector>

#include <moldau/client/admin/configs.h>
#include <moldau/client/topic_partition.h>

namespace moldau::client {

/// Fails if the change turns off a table while that alone keeps records from retention or compaction, or if this is
/// unknown. Sends no request for other changes.
runtime::Task<Outcome<>> check_table_release(Session& session, ConfigEntity entity, KeyValues add,
                                             std::vector<std::string> remove);

/// Returns how many offsets each topic's table would never get if the partitions began at `new_starts`. Leaves out the
/// tables that lose none, and those that the user cannot see. Requires: the session's metadata has the topics.
runtime::Task<std::map<std::string, std::int64_t>> count_trimmed_rows(Session& session, PartitionOffsets new_starts);

}  // namespace moldau::client
