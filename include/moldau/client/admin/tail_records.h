#pragma once
// The saved tails of all brokers, and their records. Each replica saves its own tail, so several hold the same
// records. On the session's shard.

#include <map>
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
};

/// Reads the tails of one partition, and takes each committed record once. It produces them through `target`
/// unless that is null. `counts` is also right after a failure.
runtime::Task<Outcome<>> produce_tails(Session& session, TopicPartition partition, std::vector<TailFile> files,
                                       ResumedProduction* target, TailCounts& counts);

runtime::Task<Outcome<>> discard_tail(Session& session, std::string topic, TailFile file);

}  // namespace moldau::client
