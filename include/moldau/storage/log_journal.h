#pragma once
// Makes a few new bytes of one log durable by a copy in the journal (ADR 0013). A start replays only the entries whose
// token is that of a marker file in the log's directory. So a new marker revokes all earlier entries at once.

#include <moldau/storage/flush_job.h>
#include <moldau/storage/journal_entries.h>
#include <moldau/storage/log_files.h>

namespace moldau::storage {

class LogJournal {
 public:
    LogJournal(const Log& log, LogFiles& files) : log_(log), files_(files) {}

    /// Returns true if a flush since the last checkpoint went to the journal.
    bool has_entries() const { return has_entries_; }
    /// Returns true if a copy of at most `max_bytes` in the journal makes the log's end durable.
    bool can_flush(std::size_t max_bytes) const;
    /// Adds that copy to `entries`; nullopt if it cannot be read. Requires: can_flush().
    /// `appended`: the batches of the last append, if they are at hand, which saves a read.
    std::optional<JournalFlush> begin_flush(JournalEntries& entries, std::span<const ByteView> appended = {});
    /// Returns whether the next flush by the journal would cover exactly `appended`, and have to read them.
    bool would_read_back(std::span<const ByteView> appended) const;
    bool is_flushing() const { return flushes_ > 0; }

    // For the log.
    bool has_marker() const { return token_ != JournalToken::none; }
    void keep_copy(std::span<const ByteView> batches, std::uint64_t bytes, bool are_gathered);
    /// Returns whether the oldest flush in flight has made its bytes durable.
    bool end_flush(const Result<>& outcome);
    /// A FlushJob begins, and covers the kept copy.
    std::optional<FlushJob::MarkerChange> plan_marker_change(FlushKind kind, JournalToken next);
    void on_new_marker(JournalToken token) {
        token_ = token;
        has_entries_ = false;
    }
    Result<> remove_unused_marker();
    void check_invariants() const;

 private:
    const Log& log_;
    LogFiles& files_;
    JournalToken token_ = JournalToken::none;  ///< of the marker; durable unless the directory is dirty
    Bytes copy_;                               ///< the last bytes appended since a flush began; saves a read
    bool has_entries_ = false;                 ///< with that token
    std::size_t flushes_ = 0;                  ///< in flight
    std::uint64_t submitted_bytes_ = 0;        ///< of the active segment, up to the end of the last of these
    bool has_gap_ = false;                     ///< one has found no room, so the later ones prove nothing
};

}  // namespace moldau::storage
