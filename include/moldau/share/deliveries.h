#pragma once
// Decides which member of a share group gets which record of one partition. Pure; owned by a SharePartition.
//
//   available  -> acquired       acquire(); raises the delivery count
//   available  -> archived       the offset has no record to deliver: a marker, an aborted record, a compacted one
//   acquired   -> acknowledged   accept
//   acquired   -> available      release, expiry of the lock, end of the session; at the count limit as for reject
//   acquired   -> archived       gap; reject without a dead-letter topic
//   acquired   -> archiving      reject with a dead-letter topic
//   archiving  -> archived       the dead letter is written
//
// Nothing is rolled back (docs/internals/adr/0015). Each change except an acquisition waits in take_changes() to be
// stored.

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include <moldau/share/state.h>

namespace moldau::share {

class MemberId {
 public:
    static constexpr std::size_t max_bytes = 36;

    MemberId() = default;
    /// Requires: at most max_bytes.
    explicit MemberId(std::string_view text);

    friend auto operator<=>(const MemberId&, const MemberId&) = default;

 private:
    std::array<char, max_bytes> bytes_{};
    std::uint8_t size_ = 0;
};

struct DeliveryRules {
    std::int64_t lock_duration_ms = 30'000;
    std::int16_t count_limit = 5;
    std::int64_t max_locks = 2'000;  ///< no new record is acquired while this many are unfinished
    bool allows_renewal = true;
    bool has_dead_letters = false;
};

/// A snapshot of the ranges must fit into one batch of the state log, so both are bounded.
inline constexpr std::size_t max_delivery_ranges = 10'000;
/// By how many records one large batch may exceed DeliveryRules::max_locks.
inline constexpr std::int64_t max_excess_locks = 10'000;

/// The offsets [first, end) of one batch of the log, or of a hole between two batches.
struct LogBatch {
    Offset first;
    Offset end;
    bool is_deliverable = true;
};

struct Demand {
    MemberId member{};
    std::int64_t max_records = 0;
    std::int64_t batch_size = 0;  ///< ranges of the result end at the first batch border after so many records
    bool is_strict = false;       ///< max_records also holds inside a batch
};

struct AcquiredRange {
    Offset first;
    Offset end;
    std::int16_t count = 0;
    friend bool operator==(const AcquiredRange&, const AcquiredRange&) = default;
};

/// The numbers are Kafka's.
enum class AckType : std::int8_t { gap = 0, accept = 1, release = 2, reject = 3, renew = 4 };

/// As a client sent it.
struct AckBatch {
    Offset first;
    Offset last;
    std::vector<std::int8_t> types;  ///< one for all offsets, or one for each
};

struct AckResult {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    std::string_view message{};  ///< a literal
};

/// Returns INVALID_REQUEST unless the batches ascend and have known types.
AckResult check_ack_batches(std::span<const AckBatch> batches, bool may_renew);

/// Records that wait for their dead letters.
struct DeadRange {
    Offset first;
    Offset end;
    std::int16_t count = 0;
    bool was_rejected = false;  ///< otherwise they have reached the count limit
};

struct Changes {
    Offset start;
    std::int32_t finished = 0;
    std::vector<StateRange> ranges;
};

/// Counts records.
struct DeliveryCounters {
    std::uint64_t acquired = 0;
    std::uint64_t accepted = 0;
    std::uint64_t released = 0;
    std::uint64_t rejected = 0;
    std::uint64_t expired = 0;
    std::uint64_t exhausted = 0;  ///< released or expired at the count limit
    std::uint64_t dead_letters = 0;
    std::uint64_t lost_dead_letters = 0;
};

class Deliveries {
 public:
    /// `stored`: as the share coordinator has them. `counters` outlives this.
    Deliveries(Offset start, std::span<const StateRange> stored, const DeliveryRules& rules,
               DeliveryCounters& counters);

    void set_rules(const DeliveryRules& rules) { rules_ = rules; }

    /// All offsets before it are finished.
    Offset start() const { return start_; }
    /// No offset from here on was acquired or archived.
    Offset end() const { return end_; }

    /// Returns the offset from which the log is to be read for acquire(); nullopt at the limit of locks or ranges.
    std::optional<Offset> next_offset() const;
    /// Returns about how many offsets below `log_end` can be acquired.
    std::int64_t available_below(Offset log_end) const;

    /// Locks available records of `batches` for a member, and archives the offsets of batches that are not deliverable.
    /// Requires: the batches ascend and leave out no offset.
    std::vector<AcquiredRange> acquire(std::span<const LogBatch> batches, const Demand& demand, std::int64_t now_ms);

    /// Applies all acknowledgements or none. Requires: they pass check_ack_batches().
    AckResult acknowledge(const MemberId& member, std::span<const AckBatch> batches, std::int64_t now_ms);
    /// Releases all records that the member holds.
    void release(const MemberId& member);

    /// Returns when the next lock expires; INT64_MAX if there is none.
    std::int64_t next_deadline_ms() const { return locks_.empty() ? INT64_MAX : locks_.begin()->first; }
    void expire_locks(std::int64_t now_ms);

    /// Forgets the offsets before `log_start`, whose records are deleted.
    void follow_log_start(Offset log_start);

    /// Returns the first `max_records` records that wait for their dead letters.
    std::vector<DeadRange> dead_ranges(std::int64_t max_records) const;
    /// Archives the records of a range that dead_ranges() has returned.
    void archive(const DeadRange& range);

    bool has_changes() const { return !changed_.empty() || start_ != taken_start_; }
    /// Returns all that has changed since the last call.
    Changes take_changes();

    /// Whether a new instance that is loaded from the taken changes would be the same.
    bool is_at_rest() const { return locks_.empty() && archiving_.empty() && !has_changes(); }

    /// Asserts that ranges, indexes and sums agree. For tests and the simulator.
    void check_invariants() const;

 private:
    struct Status {
        RecordState state = RecordState::available;
        std::int16_t count = 0;
        bool was_rejected = false;     ///< archiving
        MemberId owner{};              ///< acquired
        std::int64_t deadline_ms = 0;  ///< acquired
        friend bool operator==(const Status&, const Status&) = default;
    };
    struct Range {
        Offset end;
        Status status;
    };
    using Ranges = std::map<Offset, Range>;  ///< by first offset
    class Acquisition;

    Ranges::iterator insert(Offset first, const Range& range);
    Ranges::iterator erase(Ranges::iterator range);
    /// Requires: start() <= offset < end().
    Ranges::const_iterator find(Offset offset) const { return std::prev(ranges_.upper_bound(offset)); }
    /// Gives [first, end) a status. Requires: the offsets are part of one range, or `first` is end().
    void assign(Offset first, Offset end, Status status);
    /// As assign(), for a change that is to be stored.
    void store(Offset first, Offset end, const Status& status);
    /// Ends the locks of [first, end). Requires: the offsets are part of one acquired range.
    void settle(Offset first, Offset end, AckType type, std::int64_t now_ms);
    AckResult check_held(const MemberId& member, const AckBatch& batch) const;
    void advance_start();
    std::int64_t unfinished() const { return end_ - start_ - finished_; }
    /// Returns how many offsets from end() on may be acquired.
    std::int64_t room() const {
        return ranges_.size() >= max_delivery_ranges ? 0 : std::max<std::int64_t>(rules_.max_locks - unfinished(), 0);
    }

    DeliveryRules rules_;
    DeliveryCounters& counters_;
    Offset start_;
    Offset end_;
    Ranges ranges_;  ///< cover [start_, end_); neighbours differ in their status

    // Indexes of ranges_ by first offset, and sums of offsets.
    std::set<Offset> available_;
    std::set<Offset> archiving_;
    std::set<std::pair<std::int64_t, Offset>> locks_;  ///< with the deadline
    std::int64_t available_offsets_ = 0;
    std::int64_t finished_ = 0;

    StateRanges changed_;
    Offset taken_start_;
};

}  // namespace moldau::share
