#pragma once
// Reads a partition of a compacted topic into memory. On the session's shard.

#include <optional>
#include <string>
#include <vector>

#include <moldau/client/session.h>

namespace moldau::client {

struct KeyedRecord {
    std::string key;
    std::optional<std::string> value;
};

/// Returns the last record of each key in [start, end), in their order. `session` is closed afterwards.
runtime::Task<Outcome<std::vector<KeyedRecord>>> read_latest_records(Session& session, std::string topic,
                                                                     std::int32_t partition, Offset start, Offset end);

}  // namespace moldau::client
