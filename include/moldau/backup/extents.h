#pragma once
// How the extents of a partition follow its log, and when they are written again (ADR 0023). Pure.
//
// Extents are always read from the leader's log, never from other packs. Packs have rising times, so an extent that is
// newer than its successor marks a rewrite that has not reached the end yet.

#include <cstdint>
#include <map>
#include <optional>

#include <moldau/backup/format.h>

namespace moldau::backup {

/// A partition as its leader reports it.
struct LogSurvey {
    Offset start;
    Offset copied_end;
    LeaderEpoch copied_epoch = no_leader_epoch;
    Offset high_watermark;
    std::uint64_t local_bytes = 0;  ///< of the segments from `copied_end` on
    bool is_diverged = false;       ///< the log lacks the last record of the extents
    std::vector<storage::EpochStart> later_epochs{};
};

/// Drops the extents that the log no longer needs, and all of them if they do not continue its remote segments.
void follow_log(PartitionBackup& partition, const LogSurvey& log);

/// Returns whether remote segments have taken the place of records that `before` has in extents.
bool counts_on_new_segments(const PartitionBackup& partition, const PartitionBackup& before);

/// Drops the extents from the first one on whose pack is not in `stored` with its size. Returns whether it did.
bool drop_lost_extents(PartitionBackup& partition, const PackSizes& written, const PackSizes& stored);

/// Returns for each pack the ratio of its size to that of its extents in `backup`.
std::map<PackName, double> find_overheads(const Backup& backup);

/// Returns the offset at which an unfinished rewrite goes on.
std::optional<Offset> unfinished_rewrite(const PartitionBackup& partition);

/// Returns the offset from which the partition is written again: to free packs, or to merge small extents.
std::optional<Offset> choose_rewrite(const PartitionBackup& partition, const LogSurvey& log,
                                     const std::map<PackName, double>& overheads, Timestamp now);

/// Returns false if compaction may have removed a tombstone or a marker from `extent` that earlier extents still need.
/// `safe_since`: tombstones that were committed after this time are still in the log.
bool may_follow(const PartitionBackup& partition, const Extent& extent, bool has_holes, Timestamp safe_since);

/// Puts `extent` in the place of its offsets. Requires: it begins at `copied_end` or at the end of an extent.
void splice(PartitionBackup& partition, const Extent& extent);

}  // namespace moldau::backup
