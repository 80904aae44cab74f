#pragma once
// Which stored copies a restore takes for one partition, without the catalogue that has been lost. Pure.

#include <optional>
#include <span>
#include <vector>

#include <moldau/tiering/manifest.h>

namespace moldau::tiering {

/// Returns the copy whose epochs are the partition's latest history. Requires: `copies` is not empty.
const Manifest& newest_copy(std::span<const Manifest> copies);

enum class GapRule : std::uint8_t { stop_before_first, begin_after_last };

struct Restoration {
    std::vector<Manifest>
        copies{};  ///< in the order of their offsets; the epochs of the first begin at `offsets.start`
    OffsetRange offsets{};
    std::optional<OffsetRange> gap{};  ///< the missing offsets at which it stops or begins
    Timestamp max_timestamp = no_timestamp;
};

/// `history`: the epochs in the indexes of newest_copy().
Restoration choose_copies(std::span<const Manifest> copies, const storage::LeaderEpochCache& history, Offset log_start,
                          GapRule rule);

/// Returns the manifest that a copy gets in the restored topic. Its id depends only on the two, so that a restore can
/// be repeated.
Manifest restored_copy(Manifest copy, TopicId topic);

}  // namespace moldau::tiering
