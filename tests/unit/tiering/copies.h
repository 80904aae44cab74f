#pragma once

#include <moldau/tiering/catalogue.h>

namespace moldau::tiering {

/// Pairs of an epoch and its first offset.
using Epochs = std::vector<std::pair<std::int32_t, std::int64_t>>;

inline storage::LeaderEpochCache history_of(const Epochs& epochs) {
    storage::LeaderEpochCache history;
    for (const auto& [epoch, start] : epochs) history.assign(LeaderEpoch(epoch), Offset(start));
    return history;
}

/// The copy begins with its first epoch. Each offset has ten bytes, and itself as its time.
inline RemoteSegment copy_of(const Epochs& epochs, std::int64_t end, SegmentState state = SegmentState::copy_finished) {
    const std::int64_t start = epochs.front().second;
    const Uuid id = Uuid::from_halves(static_cast<std::uint64_t>(start),
                                      static_cast<std::uint64_t>(100 * end + epochs.back().first));
    return {.name = {"t", Uuid::from_halves(3, 4), PartitionIndex(0), Offset(start), id},
            .state = state,
            .size_bytes = static_cast<std::uint64_t>(10 * (end - start)),
            .end = Offset(end),
            .max_timestamp = Timestamp(end - 1),
            .epochs = history_of(epochs).entries()};
}

}  // namespace moldau::tiering
