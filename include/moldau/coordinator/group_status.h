#pragma once
// A group as monitoring sees it. Pure.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/ids.h>

namespace moldau::coordinator {

struct GroupClient {
    std::string id;
    std::string host;
};

/// The members at one host that have caused rebalances: they left, were removed, or joined again.
struct Departures {
    GroupClient last;
    std::string reason;                                                        ///< of the last one
    std::array<Timestamp, 3> times{no_timestamp, no_timestamp, no_timestamp};  ///< the newest first
};

/// The times between the last moves of a committed offset.
struct CommitRhythm {
    std::array<std::int32_t, 3> gaps_ms{-1, -1, -1};  ///< the newest first; -1: unknown

    void add(std::int64_t gap_ms);
    int known_gaps() const;
    /// Returns the median, or the longer one of two; -1 if no gap is known. So neither an early commit, as in a
    /// rebalance, nor an idle night changes it.
    std::int64_t usual_gap_ms() const;
};

struct GroupStatus {
    struct Committed {
        std::string topic;
        PartitionIndex partition;
        Offset offset;
        Timestamp moved_at = no_timestamp;  ///< of the first commit of this offset
        float offsets_per_second = 0;       ///< of its last move; 0 if unknown
        Timestamp committed_at = no_timestamp;
        CommitRhythm rhythm{};
        std::int32_t reader = -1;  ///< in `readers`
    };
    std::string id;
    std::string_view state;  ///< as Kafka's tools name it
    std::size_t members = 0;
    std::vector<Committed> offsets;
    std::vector<Committed> uncommitted{};  ///< the other assigned partitions, with no_offset
    std::vector<GroupClient> readers{};
    Timestamp changed_at = no_timestamp;   ///< when the last rebalance began or ended
    std::optional<GroupClient> awaited{};  ///< a member that holds up the present rebalance
    std::vector<Departures> departures{};
};

}  // namespace moldau::coordinator
