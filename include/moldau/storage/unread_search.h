#pragma once
// Finds the age of the records that a reader has not reached, and the time that retention leaves them. It changes
// nothing in the log.

#include <moldau/storage/arrival_marks.h>
#include <moldau/storage/log_files.h>

namespace moldau::storage {

struct TimestampAndOffset {
    Timestamp timestamp;
    Offset offset;
    LeaderEpoch leader_epoch = no_leader_epoch;
    friend bool operator==(const TimestampAndOffset&, const TimestampAndOffset&) = default;
};

/// The record that a reader gets next.
struct UnreadRecord {
    Offset offset;
    Timestamp timestamp;  ///< the largest of its batch
    Timestamp arrival;    ///< the same, as far as the times of the appends allow it
    Offset segment_end;
    /// Until retention deletes its segment. Set once that has used up four fifths of retention.ms or retention.bytes.
    std::optional<std::int64_t> deleted_in_ms{};
};

class UnreadSearch {
 public:
    UnreadSearch(const Log& log, const LogFiles& files) : log_(log), files_(files) {}

    void on_append(Offset base, Timestamp now) { arrivals_.note(base, now); }
    /// Returns the first local record in [from, end) that is neither a marker nor aborted, or the one after 100 such
    /// batches.
    Result<std::optional<UnreadRecord>> find_first(Offset from, Offset end, Timestamp now) const;
    /// Describes a record below the local start. `copy`: the newest time and the end of its segment.
    UnreadRecord describe_remote(Offset offset, TimestampAndOffset copy, Timestamp now) const;
    /// Returns the newest time and the end of the oldest segment, if retention.ms waits for that time. The active
    /// segment has no end.
    Result<std::optional<TimestampAndOffset>> find_next_to_expire() const;

 private:
    Result<std::optional<std::int64_t>> time_until_deletion(std::size_t segment, Timestamp now) const;

    const Log& log_;
    const LogFiles& files_;
    ArrivalMarks arrivals_;
};

}  // namespace moldau::storage
