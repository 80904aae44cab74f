#pragma once
// Steps of creating and growing topics. On the session's shard.

#include <string>
#include <vector>

#include <moldau/client/session.h>

namespace moldau::client {

/// Waits up to five seconds until the bootstrap broker knows the topics. It responds to CreateTopics before it does.
runtime::Task<void> wait_until_known(Session& session, std::vector<std::string> names);

/// Raises the number of partitions to `count`.
runtime::Task<Outcome<>> add_partitions(Session& session, std::string name, std::int32_t count, bool dry_run);

}  // namespace moldau::client
