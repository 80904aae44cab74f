#pragma once
// Asks the writers of tables to act at once, by settings that exist only until they have. On the session's shard.

#include <chrono>
#include <string>
#include <vector>

#include <moldau/client/admin/tables.h>

namespace moldau::client {

inline constexpr std::chrono::seconds table_flush_timeout{90};

/// Returns once the tables have the records that `tables` lists as lacking. Needs AlterConfigs on the topics whose
/// tables lack any. Fails as soon as a writer reports that it cannot go on.
runtime::Task<Outcome<>> flush_tables(Session& session, std::vector<TableStatus> tables, runtime::Duration timeout);

/// Lets a paused table continue with this topic, if its former one is gone and the offsets fit. Needs Alter on the
/// cluster. `offsets`: as parse_table_offsets() reads them, for a table that has lost its own; else empty.
runtime::Task<Outcome<>> resume_table(Session& session, TableStatus status, std::string offsets);

/// Flushes the tables of those topics that have one.
runtime::Task<Outcome<>> flush_before_deletion(Session& session, std::vector<std::string> topics,
                                               runtime::Duration timeout = table_flush_timeout);

}  // namespace moldau::client
