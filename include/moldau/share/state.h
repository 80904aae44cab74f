#pragma once
// The stored state of a share partition, which is one share group's progress in one partition, and the requests with
// which leaders and group coordinators reach it at the share coordinator. Pure.

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/protocol/error_code.h>

namespace moldau::share {

struct ShareKey {
    std::string group;
    TopicId topic;
    PartitionIndex partition;

    /// Returns "group:topicId:partition", whose hash selects the partition of __share_group_state.
    std::string to_string() const;

    friend auto operator<=>(const ShareKey&, const ShareKey&) = default;
};

/// The numbers are Kafka's. `acquired` is never stored.
enum class RecordState : std::int8_t { available = 0, acquired = 1, acknowledged = 2, archiving = 3, archived = 4 };

/// Finished records are never delivered again, and the start offset moves over them.
constexpr bool is_finished(RecordState state) {
    return state == RecordState::acknowledged || state == RecordState::archived;
}

/// The offsets [first, end), which have the same state and were delivered `count` times.
struct StateRange {
    Offset first;
    Offset end;
    RecordState state = RecordState::available;
    std::int16_t count = 0;

    bool is_valid() const {
        return first >= Offset(0) && first < end && count >= 0 && state >= RecordState::available &&
               state <= RecordState::archived;
    }
    friend bool operator==(const StateRange&, const StateRange&) = default;
};

/// Converts the state batches of a message or record. Batches with impossible numbers give invalid ranges.
template <class Batch>
std::vector<StateRange> ranges_of(const std::vector<Batch>& batches) {
    std::vector<StateRange> ranges;
    ranges.reserve(batches.size());
    for (const Batch& batch : batches)
        ranges.push_back({.first = batch.first_offset,
                          .end = batch.last_offset == Offset(INT64_MAX) ? no_offset : batch.last_offset + 1,
                          .state = static_cast<RecordState>(batch.delivery_state),
                          .count = batch.delivery_count});
    return ranges;
}

template <class Batch>
void append_batches(const std::vector<StateRange>& ranges, std::vector<Batch>& batches) {
    for (const StateRange& range : ranges)
        batches.push_back({.first_offset = range.first,
                           .last_offset = range.end - 1,
                           .delivery_state = static_cast<std::int8_t>(range.state),
                           .delivery_count = range.count});
}

/// Ranges that do not overlap. For each offset the higher count wins, then the higher state, so the result depends
/// neither on the order of the changes nor on repetitions.
class StateRanges {
 public:
    /// Requires: range.is_valid().
    void merge(const StateRange& range);
    void remove_before(Offset start);
    /// Returns the ranges in ascending order. Equal neighbours are joined.
    std::vector<StateRange> list() const;
    bool empty() const { return by_first_.empty(); }
    /// Asserts that the ranges are valid, disjoint and joined, and that none begins before `start`.
    void check_invariants(Offset start) const;

 private:
    using Map = std::map<Offset, StateRange>;
    /// Splits the range that contains `at`, and returns the first range that begins there or later.
    Map::iterator split(Offset at);

    Map by_first_;
};

/// DeliveryCompleteCount when it is not known.
inline constexpr std::int32_t unknown_count = -1;

/// One partition of Initialize-, Read-, Write- or DeleteShareGroupState, or of ReadShareGroupStateSummary.
struct StateRequest {
    enum class Kind : std::uint8_t { initialize, read, write, remove, summarize };
    Kind kind = Kind::summarize;
    ShareKey key{};
    std::int32_t state_epoch = 0;                ///< initialize, write
    LeaderEpoch leader_epoch = no_leader_epoch;  ///< read, write
    Offset start = no_offset;                    ///< initialize, write; no_offset leaves the choice to the leader
    std::int32_t finished = unknown_count;       ///< write: the number of finished offsets from `start` on
    std::vector<StateRange> ranges{};            ///< write: the changes
};

struct StateResult {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    std::string_view message{};  ///< a literal
    std::int32_t state_epoch = 0;
    LeaderEpoch leader_epoch{0};
    Offset start{0};
    std::int32_t finished = unknown_count;
    std::vector<StateRange> ranges{};  ///< of a read; offsets between them are available
};

/// Returns the number of unfinished offsets before `high_watermark`; -1 if it is not known.
std::int64_t lag_of(Offset start, std::int32_t finished, Offset high_watermark);

/// Returns whether a request with this error may succeed later: the coordinator moves, loads or cannot be reached.
bool is_transient(protocol::ErrorCode error);

}  // namespace moldau::share
