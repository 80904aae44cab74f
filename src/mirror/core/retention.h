#pragma once
// What retention and compaction may have removed from a mirrored topic or from its source. Pure.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <moldau/base/ids.h>

namespace moldau::mirror {

/// The effective settings of a topic in one cluster.
struct Retention {
    bool deletes = true;
    bool compacts = false;
    std::int64_t ms = -1;
    std::int64_t bytes = -1;
    std::int64_t tombstone_ms = 0;  ///< delete.retention.ms

    static Retention of(const std::function<std::optional<std::string>(std::string_view key)>& value_of);

    /// Returns the time from which on records must be kept.
    Timestamp kept_from(Timestamp now) const;
    /// Returns whether a log of this size needs no older segment. `size_bytes`: negative if it is unknown.
    bool is_full(std::int64_t size_bytes) const;
    /// Returns whether it may remove a record that `other` keeps.
    bool removes_more_than(const Retention& other) const;
};

/// A tombstone stays at least delete.retention.ms, so a reader that catches up within that time has seen each. The
/// metadata records when a compacted topic last did.
struct Currency {
    enum class Kind : std::uint8_t {
        current,
        unverified,  ///< it was behind for too long; only its records can show whether it has missed a deletion
        unwatched,   ///< tombstones live so briefly that recording the time would flood the metadata log
    };
    Kind kind = Kind::current;
    std::optional<Timestamp> new_time{};  ///< to be recorded
    friend bool operator==(const Currency&, const Currency&) = default;
};

/// `recorded`: absent for a new topic, and for one of an earlier release. `lag_ms`: absent if it is unknown.
Currency judge_currency(std::optional<Timestamp> recorded, Timestamp now, std::int64_t tombstone_ms,
                        std::optional<std::int64_t> lag_ms);

}  // namespace moldau::mirror
