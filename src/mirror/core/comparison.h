#pragma once
// Compares a copy's log with the source's, and decides how the copy goes on. Pure.

#include <optional>

#include <moldau/base/assert.h>
#include <moldau/storage/leader_epoch_cache.h>

namespace moldau::mirror {

struct LogRange {
    Offset start = no_offset;
    Offset end = no_offset;
};

/// Finds the offset up to which both logs agree, by questions for the ends of leader epochs (KIP-320).
class CommonEndSearch {
 public:
    /// `source_epoch`: of the source's present leader.
    CommonEndSearch(storage::LeaderEpochCache epochs, LogRange own, LeaderEpoch source_epoch);

    /// Returns the epoch whose end the source must name next; `nullopt` once the search is over.
    std::optional<LeaderEpoch> question() const { return question_; }
    /// Takes the source's response. Requires: its epoch is at most question(), and neither number is negative.
    void on_answer(const storage::EpochEnd& theirs);
    /// Requires: the search is over.
    Offset common_end() const {
        MOLDAU_ASSERT(!question_);
        return common_end_;
    }

 private:
    /// Asks next for the last own epoch that is at most `limit`.
    void limit_to(LeaderEpoch limit);

    storage::LeaderEpochCache epochs_;
    LogRange own_;
    Offset common_end_;
    std::optional<LeaderEpoch> question_;
};

struct Continuation {
    enum class Kind : std::uint8_t {
        copy,      ///< from the log's end
        restart,   ///< empty at `offset`, because the source has deleted what would come next
        diverged,  ///< the source lacks the records from `offset` on
    };
    Kind kind = Kind::copy;
    Offset offset = no_offset;
    friend bool operator==(const Continuation&, const Continuation&) = default;
};

/// `was_writable`: clients may have written to the copy, so its records may exist nowhere else.
Continuation continue_copy(LogRange own, LogRange source, Offset common_end, bool was_writable);

}  // namespace moldau::mirror
