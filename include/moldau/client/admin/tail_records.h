#pragma once
// The saved tails of all brokers, and their records. Each replica saves its own tail, so several hold the same
// records. On the session's shard.

#include <map>
#include <set>
#include <string>
#include <vector>

#include <moldau/client/admin/resumed_production.h>
#include <moldau/client/session.h>
#include <moldau/client/topic_partition.h>

namespace moldau::client {

struct TailFile {
    NodeId broker;
    std::string id;
    Offset first;
    Offset end;
    std::int64_t size_bytes = 0;
    Timestamp saved_at;
};

struct ClusterTails {
    std::map<TopicPartition, std::vector<TailFile>> partitions;
    std::map<NodeId, std::string> failures;  ///< of the brokers whose tails are unknown
};

runtime::Task<Outcome<ClusterTails>> fetch_saved_tails(Session& session);

struct TailCounts {
    std::int64_t records = 0;           ///< committed ones
    std::int64_t uncommitted = 0;       ///< of transactions that were aborted, or still open
    std::int64_t present = 0;           ///< those among `records` that an earlier run has produced
    std::int64_t common = 0;            ///< omitted, because the partition has had these offsets in the same epochs
    std::optional<Timestamp> oldest{};  ///< of `records`
    std::int64_t skipped = 0;           ///< omitted, because their keys have newer records in a compacted target
    std::set<std::string> skipped_keys{};
};

struct TailTarget {
    std::string topic;
    std::int32_t partitions = 1;
    std::optional<std::int64_t> tombstone_ms{};  ///< its delete.retention.ms, if it is compacted
    bool accepts_revived_keys = false;           ///< also produces if their tombstones may be gone
    ResumedProduction* production = nullptr;     ///< null: the records are only counted
};

/// Reads the tails of one partition, and takes each committed record once. `counts` is also right after a failure.
runtime::Task<Outcome<>> produce_tails(Session& session, TopicPartition partition, std::vector<TailFile> files,
                                       const TailTarget& target, TailCounts& counts);

runtime::Task<Outcome<>> discard_tail(Session& session, std::string topic, TailFile file);

}  // namespace moldau::client
