#pragma once
// Which finished copies serve a replica, and which of them retention and the leader delete. Pure.
//
// Copies overlap, because replicas roll at different offsets. After an unclean election some hold another history. A
// copy has the replica's record at an offset if both have the same leader epoch there.

#include <cstdint>
#include <span>
#include <vector>

#include <moldau/tiering/catalogue.h>

namespace moldau::tiering {

/// A replica's log over both tiers.
struct History {
    const storage::LeaderEpochCache& epochs;
    Offset start;
    Offset end;
};

/// The offsets that one copy serves.
struct Link {
    Offset start;
    Offset end;
    SegmentPtr segment;
};

/// Links in the order of their offsets. They do not overlap, but may leave holes.
using Chain = std::vector<Link>;

enum class Agreement : std::uint8_t {
    prefix,  ///< a copy counts as far as it agrees with the history
    whole,   ///< only if it agrees up to its end, so that a new replica can start there
};

Chain chain_of(const Copies& copies, const History& history, Agreement agreement);

/// Returns the links from the one that holds `offset`, or follows it, on.
std::span<const Link> links_from(const Chain& chain, Offset offset);

/// Returns the first offset from `from` on that no link holds.
Offset covered_end(const Chain& chain, Offset from);

/// Returns true if finished ones among `others` have all records of `segment`.
bool is_replaced(const RemoteSegment& segment, const Copies& others);

/// Counts the share of a copy that its link serves.
std::uint64_t bytes_of_link(const Link& link);

struct RetentionRule {
    std::int64_t ms = -1;         ///< negative: for ever
    std::int64_t bytes = -1;      ///< negative: no bound
    Offset held_from{INT64_MAX};  ///< later records do not expire by time

    /// Returns true if the first segment of a log has expired. `later_bytes`: of the log after its `end`.
    bool has_expired(Timestamp max_timestamp, Offset end, std::uint64_t later_bytes, Timestamp now) const;
};

/// Returns the end of the links that have expired; 0 if none has. `local_bytes`: of the log after the chain.
Offset expired_end(const Chain& chain, std::uint64_t local_bytes, const RetentionRule& rule, Timestamp now);

/// Returns the log start of a leader whose predecessor may have deleted copies before its start reached this replica.
Offset start_after_deletions(const Copies& copies, const Chain& chain, Offset log_start, Offset local_start);

/// Returns the copies that the leader of `epoch` deletes. An unfinished one stays until others cover it, because its
/// "finished" may still arrive and release local segments.
std::vector<SegmentPtr> obsolete_copies(const Copies& copies, const Chain& chain, Offset log_start, LeaderEpoch epoch);

}  // namespace moldau::tiering
