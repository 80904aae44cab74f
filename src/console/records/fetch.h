#pragma once
// Single fetches from one partition, for a reader that jumps around. On the console's shard.

#include <moldau/client/consumer.h>

namespace moldau::console {

/// Fetches the topic's metadata and returns the indexes of its partitions: all, or `only`.
runtime::Task<client::Outcome<std::vector<std::int32_t>>> find_partitions(client::Session& session, std::string topic,
                                                                          std::optional<std::int32_t> only);

struct FetchOrder {
    client::TopicPartition partition;
    Offset from{0};
    std::int32_t max_bytes = 1;  ///< the first batch comes whole in any case
    bool read_committed = false;
};

/// Returns one partition, which has no records if none follow `from`; or no partition if `from` is outside of the log.
/// Follows a change of the leader, until the session's timeout. Requires: the session knows the topic.
runtime::Task<client::Outcome<client::Fetched>> fetch_once(client::Session& session, FetchOrder order);

}  // namespace moldau::console
