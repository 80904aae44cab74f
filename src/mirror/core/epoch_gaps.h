#pragma once
// Keeps the start of a leader epoch whose first records the source has compacted. Pure.
//
// A replica takes the start of an epoch from its first batch. If that batch comes late, the offsets before it count for
// the epoch before, and a replica that has records of its own there keeps them. An empty batch takes the place of the
// removed records, so every replica learns the true start, also after a restart.

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include <moldau/base/bytes.h>
#include <moldau/storage/leader_epoch_cache.h>

namespace moldau::mirror {

/// Offsets without records between batches of two epochs, or before the first batch. Finds out which epochs begin among
/// them.
class EpochGap {
 public:
    /// `before`: the epoch of the earlier batch and the offset after it. `after`: of the later batch, which is
    /// `position` bytes into the fetched records.
    EpochGap(storage::EpochEnd before, storage::EpochStart after, std::size_t position);

    /// Returns the epoch whose end the source must name next; `nullopt` once all starts are known.
    std::optional<LeaderEpoch> question() const;
    /// Takes the source's response. Requires: there is a question. A response that does not fit it ends the search.
    void on_response(const storage::EpochEnd& theirs);

    std::size_t position() const { return position_; }
    /// Returns an empty batch for each epoch that begins in the gap.
    const Bytes& batches() const { return batches_; }

 private:
    void step_back(const storage::EpochEnd& theirs);

    storage::EpochEnd before_;
    storage::EpochStart after_;  ///< moves back with each response
    std::size_t position_;
    Bytes batches_;
};

/// Returns the gaps in `records`, which continue a log that ends at `own`. An empty log has no_leader_epoch.
std::vector<EpochGap> find_epoch_gaps(ByteView records, storage::EpochEnd own);
/// Returns `records` with the batches of their gaps.
Bytes fill_epoch_gaps(ByteView records, std::span<const EpochGap> gaps);

}  // namespace moldau::mirror
