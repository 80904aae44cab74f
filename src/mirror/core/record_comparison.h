#pragma once
// Compares the committed records of a mirrored partition with the source's, page by page. Either side may have
// compacted further: a record that only one side has is no difference if a later one has its key. Pure.

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include <moldau/base/ids.h>

namespace moldau::mirror {

struct RecordDigest {
    Offset offset;
    std::optional<std::uint64_t> key;  ///< its hash
    std::uint64_t content = 0;         ///< the hash of all else
    bool is_tombstone = false;
};

/// The committed records of one fetch, and the state of the log at that time.
struct RecordPage {
    std::vector<RecordDigest> records{};
    Offset next;
    Offset log_start;
    Offset stable_end;
    Offset high_watermark;
};

struct RecordDifference {
    enum class Kind : std::uint8_t {
        records,    ///< that compaction cannot explain
        deletions,  ///< a tombstone or the marker of a transaction was removed before it was copied
        gaps,       ///< the source has records that only a compaction here can have removed
        unknown,
    };
    Kind kind;
    std::string text;
};

class RecordComparison {
 public:
    enum class Side : std::uint8_t { own, source };
    /// Bounds the memory to about 150 MB.
    static constexpr std::size_t default_max_open_keys = 1'000'000;

    /// Without `is_compacted`, all records of the source must be here. The source may have compacted in the past.
    RecordComparison(Offset start, bool is_compacted, std::size_t max_open_keys = default_max_open_keys);

    /// Returns the side whose next page is needed; `nullopt` once the comparison has ended.
    std::optional<Side> wanted() const;
    Offset next(Side side) const { return of(side).next; }
    /// Requires: `side` is wanted, and the page begins at its next().
    void add(Side side, RecordPage page);
    /// Goes on at `start`, because one side has deleted the records before it.
    void skip_to(Offset start);

    /// Both sides are compared up to there. It goes back once if the partition has too many keys for one pass.
    Offset position() const { return std::min(next(Side::own), next(Side::source)); }
    /// Returns the first one.
    const std::optional<RecordDifference>& difference() const { return difference_; }

 private:
    struct Reader {
        std::deque<RecordDigest> records{};
        Offset next;
        RecordPage last{{}, no_offset, no_offset, no_offset, no_offset};  ///< without its records
    };
    struct OpenKey {
        Offset offset;
        Side side;
        bool has_value = true;  ///< on that side
        bool other_has_value = false;
    };

    const Reader& of(Side side) const { return readers_.at(static_cast<std::size_t>(side)); }
    Reader& of(Side side) { return readers_.at(static_cast<std::size_t>(side)); }
    void compare_buffered();
    void take_common(std::uint64_t key, bool is_tombstone);
    void take_single(Side side, const RecordDigest& record);
    void begin_second_pass();
    void check_transactions();
    bool is_at_end() const;

    Offset start_;
    bool is_compacted_;
    std::size_t max_open_keys_;
    std::array<Reader, 2> readers_;
    std::optional<Offset> first_end_;                       ///< the source's stable end when the comparison began
    Offset end_ = no_offset;                                ///< the records that may supersede open keys are before it
    std::unordered_map<std::uint64_t, OpenKey> open_keys_;  ///< their last record is on one side only
    /// Keys whose last record is a value on both sides; at most `max_open_keys_`. Replicas of the source compact at
    /// different times, so its leader may have a tombstone that was gone where the mirror read.
    std::unordered_set<std::uint64_t> common_keys_;
    bool has_omitted_common_keys_ = false;
    /// Keys with a tombstone on one side that `common_keys_` may have omitted. A second pass remembers only these.
    std::unordered_set<std::uint64_t> doubtful_keys_;
    bool is_second_pass_ = false;
    std::optional<RecordDifference> difference_;
};

}  // namespace moldau::mirror
