#pragma once
// Chooses the segments of one log to compact, and puts the results in their place. cleaning_job.h has the order of the
// calls. It takes only closed, checkpointed segments, and never changes the log's start or end. While segments are
// being replaced, they are neither truncated, deleted nor released, because a start would complete the replacement.

#include <moldau/storage/cleaning_job.h>
#include <moldau/storage/log_files.h>

namespace moldau::storage {

struct CleanSource;

class LogCompaction {
 public:
    LogCompaction(const Log& log, LogFiles& files, Offset first_dirty)
        : log_(log), files_(files), first_dirty_(first_dirty) {}

    /// What the cleaner's checkpoint may say; no_offset where nothing was compacted yet.
    Offset first_dirty() const { return first_dirty_; }
    /// What there is to compact, where cleanup.policy has that and enough of it is due: closed and durable segments
    /// below the last stable offset, by min.cleanable.dirty.ratio and the lags. May read from the disk.
    Result<std::optional<Cleanable>> find_cleanable(Timestamp now, Offset high_watermark) const;
    std::unique_ptr<CleaningJob> begin_cleaning(const Cleanable& what, const CleaningOptions& options) const;
    /// Whether the job's log is still this one: nothing was cut since.
    bool is_current(const CleaningJob& job) const;
    /// False when the sources are no longer what they were: the job is over. Else they stay as they are, and are
    /// neither cut nor deleted, until finish_replacement() or abandon_replacement().
    bool begin_replacement(const CleaningJob& job);
    void adopt_replacement(CleaningJob& job);
    /// `retired`: what retire() gave. A shortage changes nothing: both are to be tried again, or it is left. Where the
    /// device failed nothing is appended any more, and the next start completes it.
    Result<> finish_replacement(CleaningJob& job, Result<> retired);
    /// For a log that is closed or deleted next: a start completes it.
    void leave_replacement(CleaningJob& job) const;
    /// Requires: the job has discarded it.
    void abandon_replacement() { replacing_.reset(); }
    void finish_cleaning(const CleaningJob& job);

    bool is_replacing() const { return replacing_.has_value(); }
    bool is_replacing(Offset base) const { return replacing_ && replacing_->begin <= base && base < replacing_->end; }
    /// Fails with would_block while segments that hold `offset` or later ones are being replaced.
    Result<> check_not_replaced(Offset offset) const;
    /// `end`: of the remaining records; no_offset if there are none.
    void on_truncation(Offset end) { first_dirty_ = std::min(first_dirty_, end); }
    void check_invariants() const;

 private:
    struct Replacing {
        Offset begin;
        Offset end;
    };

    std::vector<CleanSource> closed_segments() const;
    /// No segment that ends behind it may be compacted.
    Result<Offset> cleanable_limit(Timestamp now, Offset first_dirty, Offset high_watermark) const;
    Result<bool> is_overdue(Timestamp now, Offset first_dirty) const;
    std::optional<std::size_t> find_sources(const CleaningJob& job) const;

    const Log& log_;
    LogFiles& files_;
    Offset first_dirty_;
    std::optional<Replacing> replacing_;
};

}  // namespace moldau::storage
