#pragma once
// Asks the writers of tables to act at once, by settings that exist only until they have. On the session's shard.

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/client/admin/tables.h>

namespace moldau::client {

inline constexpr std::chrono::seconds table_flush_timeout{90};

/// Returns once the tables have the records that `tables` lists as lacking. Needs AlterConfigs on the topics whose
/// tables lack any. Fails as soon as a writer reports that it cannot go on.
runtime::Task<Outcome<>> flush_tables(Session& session, std::vector<TableStatus> tables, runtime::Duration timeout);
/// The same, with the failure of each topic. Without a timeout it asks no writer, and names the tables that are stuck.
runtime::Task<std::map<std::string, Failure>> flush_each_table(Session& session, std::vector<TableStatus> tables,
                                                               std::optional<runtime::Duration> timeout);

/// Lets a paused table continue with this topic, if its former one is gone and the offsets fit. Needs Alter on the
/// cluster. `offsets`: as parse_table_offsets() reads them, for a table that has lost its own; else empty.
runtime::Task<Outcome<>> resume_table(Session& session, TableStatus status, std::string offsets);

}  // namespace moldau::client
