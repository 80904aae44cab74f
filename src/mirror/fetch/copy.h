#pragma once
// A partition that this broker copies from a source, in one leader epoch. Owned by a Copier, which lends it to the Link
// to the source's leader. On the partition's shard.

#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include <moldau/client/topic_partition.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/protocol/mirror_codes.h>
#include <moldau/replication/partition.h>
#include <moldau/runtime/backoff.h>

#include "core/progress.h"

namespace moldau::mirror {

using protocol::MirrorPhase;

inline constexpr runtime::Duration first_pause = std::chrono::milliseconds(50);

/// A mirror's throttle and counters, for all shards. Thread-safe.
struct MirrorTraffic {
    replication::Throttle throttle;
    std::atomic<std::uint64_t> bytes = 0;
    std::atomic<std::uint64_t> skipped_offsets = 0;
};

struct CopyGuards {
    bool is_protected = false;   ///< it does not follow the source's deletions
    bool needs_schemas = false;  ///< its ids could mean other schemas here, so its records pass a SchemaGate
};

struct Copy {
    client::TopicPartition name;
    std::shared_ptr<replication::Partition> partition;  ///< null once the copy is obsolete
    LeaderEpoch epoch;
    metadata::MirrorTopic topic;
    Lag lag;
    CopyGuards guards{};

    MirrorPhase phase = MirrorPhase::waiting;
    std::string problem{};
    Offset common_end = no_offset;  ///< if it has diverged

    // Of the Copier.
    bool is_lent = false;  ///< to a link or to a truncation
    runtime::TimePoint retry_at{};
    unsigned failures = 0;  ///< in a row
    runtime::Backoff retries{first_pause, 32 * first_pause};

    // Of the Link.
    TopicId source_id{};
    LeaderEpoch source_epoch = no_leader_epoch;
    bool is_compared = false;
    bool checks_last_batch = false;  ///< the next fetch begins with the last batch that the log has
    bool awaits_commit = false;
    CommitWindow window{};
    Offset cleared_end = no_offset;  ///< this cluster has the schemas of the source's records before it

    bool is_current() const { return partition && partition->copying.copies_in(epoch); }
    /// Returns the offset from which records stay although the source has deleted them. Requires: is_current().
    Offset kept_from() const {
        const storage::Log& log = partition->log();
        return guards.is_protected ? log.log_start() : std::max(log.log_start(), log.config().held_from());
    }
};
using CopyPtr = std::shared_ptr<Copy>;

}  // namespace moldau::mirror
