#pragma once
// The local part of a tiered log (ADR 0020). The records from the log start to the local start are only remote.
//
// No checkpoint names the local start: it is the base of the first segment. So segments are released one at a time,
// with a sync of the directory between them, and a power cut never leaves a gap.

#include <moldau/storage/log_retention.h>
#include <moldau/storage/segment_export.h>

namespace moldau::storage {

class LogTiering {
 public:
    LogTiering(const Log& log, LogFiles& files);
    ~LogTiering();

    /// Returns true if the active segment should be rolled, so that it can be copied.
    Result<bool> is_idle_for_too_long(Timestamp now) const;
    /// Returns the segment that holds `offset`, if it is closed, checkpointed, below `stable_end` and due.
    Result<std::optional<SegmentExport>> export_segment(Offset offset, Offset stable_end, Timestamp now);
    /// Returns the end of the segments that local retention no longer wants.
    Result<Offset> locally_expired_end(Timestamp now) const;
    /// Returns the step that releases the first segment, if that ends by `end`. The caller makes it durable, calls
    /// begin_release(), syncs the directory and calls finish_release().
    Result<std::optional<Expiry>> prepare_release(Offset end);
    Result<> begin_release(const Expiry& prepared);
    bool has_unfinished_release() const { return released_ != nullptr; }
    /// Returns the files to remove.
    std::vector<std::string> finish_release();
    /// Adds the transactions with records in [from, end) whose abort markers are in local segments.
    Result<> collect_aborted(Offset from, Offset end, std::vector<AbortedTransaction>& found) const;
    /// Records in the directory that its first segments may be remote.
    void mark_directory();
    void check_invariants() const;

 private:
    /// Returns the producer snapshot at the base of a segment, and writes it if it is missing or damaged.
    Result<Bytes> snapshot_at_segment(std::size_t index);

    const Log& log_;
    LogFiles& files_;
    std::unique_ptr<Segment> released_;  ///< its log file is renamed, but perhaps not durably
};

}  // namespace moldau::storage
