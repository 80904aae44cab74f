#pragma once
// Which remote segments and extents a restore takes for one partition, without the catalogue that has been lost. Pure.

#include <functional>
#include <span>
#include <vector>

#include <moldau/backup/format.h>
#include <moldau/tiering/manifest.h>

namespace moldau::backup {

using tiering::OffsetRange;

/// The leader epochs of the log that a backup describes, and of its continuation.
struct History {
    storage::LeaderEpochCache epochs{};
    Offset end{0};
    bool is_pieced = false;  ///< the indexes of later segments do not reach back to its start
};

/// Returns the epochs in the indexes of a segment, or `nullopt` if they are damaged.
using ReadEpochs = std::function<Result<std::optional<storage::LeaderEpochCache>>(const tiering::Manifest&)>;

/// Takes the newest segment that agrees with the backup. Its epochs begin at the log start of its time, so older
/// segments complete them after a deletion.
Result<History> find_history(std::span<const tiering::Manifest> segments, const PartitionBackup& promised,
                             const ReadEpochs& read_epochs);

enum class GapRule : std::uint8_t { stop_before_first, begin_after_last };

struct Restoration {
    OffsetRange offsets{};
    std::vector<tiering::Manifest>
        segments{};                 ///< in the order of their offsets; their epochs begin at `offsets.start`
    std::vector<Extent> extents{};  ///< follow the segments
    History history{};
    std::optional<tiering::Manifest> tail{};  ///< instead of extents: the segment within which the offsets end

    Offset segments_end() const { return segments.empty() ? offsets.start : segments.back().end; }
    std::uint64_t size_bytes() const;
    Timestamp max_timestamp() const;
};

/// Takes offsets without a gap. `stored`: the extents of `promised` whose packs exist.
Restoration choose_records(std::span<const tiering::Manifest> segments, const History& history,
                           const PartitionBackup& promised, std::span<const Extent> stored, GapRule rule);

/// Ends it at a batch boundary. Requires: its segments reach beyond `end`, which is after its start.
void cut_at(Restoration& restoration, Offset end);

/// Returns the intact runs of batches in the damaged bytes of an extent.
std::vector<Extent> salvage(const Extent& extent, ByteView bytes);

/// The offsets in the store that a restoration does not take, by their reasons.
struct LeftOut {
    std::vector<OffsetRange> deleted;  ///< below the backup's log start
    std::vector<OffsetRange> other_history;
    std::vector<OffsetRange> beyond_gaps;
};
LeftOut find_left_out(std::span<const tiering::Manifest> segments, const PartitionBackup& promised,
                      std::span<const Extent> stored, const Restoration& chosen);

/// Returns the manifest that a segment gets in the restored topic. Its id depends only on the two, so that a restore
/// can be repeated.
tiering::Manifest restored_segment(tiering::Manifest segment, const std::string& topic, TopicId id);

}  // namespace moldau::backup
