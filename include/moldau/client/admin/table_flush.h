#pragma once
// Lets tables commit their topics' records at once. On the session's shard.

#include <chrono>
#include <string>
#include <vector>

#include <moldau/client/admin/tables.h>

namespace moldau::client {

inline constexpr std::chrono::seconds table_flush_timeout{90};

/// Returns once the tables have the records that `tables` lists as lacking. Needs AlterConfigs on the topics whose
/// tables lack any. Fails as soon as a writer reports that it cannot go on.
runtime::Task<Outcome<>> flush_tables(Session& session, std::vector<TableStatus> tables, runtime::Duration timeout);

/// Flushes the tables of those topics that have one.
runtime::Task<Outcome<>> flush_before_deletion(Session& session, std::vector<std::string> topics,
                                               runtime::Duration timeout = table_flush_timeout);

}  // namespace moldau::client
