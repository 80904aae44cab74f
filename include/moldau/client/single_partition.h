#pragma once
// Single requests to the leader of one partition, for callers that need no Producer or Consumer. On the session's
// shard.

#include <optional>
#include <string>
#include <vector>

#include <moldau/client/consumer.h>
#include <moldau/client/topic_partition.h>

namespace moldau::client {

/// Fetches the topic's metadata and returns the indexes of its partitions: all, or `only`.
runtime::Task<Outcome<std::vector<std::int32_t>>> find_partition_indexes(Session& session, std::string topic,
                                                                         std::optional<std::int32_t> only);

struct ProduceBatchOptions {
    /// How long the leader waits for its followers. By default half of the session's timeout.
    std::optional<runtime::Duration> timeout{};
    /// If the log ends elsewhere, nothing is appended, and the result is no_offset. Only Moldau honours it (ADR 0016).
    Offset expected_end = no_offset;
};

/// Appends an encoded batch with acks=all, and returns its first offset. It tries once, because a second try may
/// duplicate the records. It looks up an unknown leader before the try, and again after a retriable failure.
/// Requires: `batch` lives until the task ends.
runtime::Task<Outcome<Offset>> produce_batch(Session& session, TopicPartition partition, ByteView batch,
                                             ProduceBatchOptions options = {});

struct FetchOrder {
    TopicPartition partition;
    Offset from{0};
    std::int32_t max_bytes = 1;  ///< the first batch comes whole in any case
    bool read_committed = false;
    std::int32_t max_wait_ms = 500;  ///< for a record at `from`
    NodeId replica = no_node;        ///< no_node: the leader
};

/// Returns one partition, which has no records if none follow `from`; or no partition if `from` is outside of the log.
/// Looks up an unknown leader and follows its changes, until the session's timeout.
runtime::Task<Outcome<Fetched>> fetch_once(Session& session, FetchOrder order);
/// The same, but waits for remote storage. A broker sends no records while it downloads them, or cannot.
runtime::Task<Outcome<Fetched>> fetch_from_any_tier(Session& session, FetchOrder order);

}  // namespace moldau::client
