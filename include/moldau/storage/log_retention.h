#pragma once
// Deletes the oldest segments of one log. A segment goes only after a durable snapshot has its producers, and after a
// checkpoint has the new log start. Otherwise a start after a power cut would forget producers, or find a gap.

#include <moldau/storage/log_files.h>

namespace moldau::storage {

/// Segments that retention lets go of.
struct Expiry {
    Offset new_start;                ///< the log's, behind them
    Offset snapshot_at = no_offset;  ///< of the snapshot to be made durable, if any
    std::string snapshot_path = {};
    std::string directory = {};  ///< of the log, whose first segment may be new
    std::string reason = {};     ///< for the log: the limit and the time or size that decided

    /// Without a snapshot the producers of what goes would be forgotten after a crash. Waits for the device. The log
    /// may have been deleted meanwhile.
    Result<> make_durable(runtime::Disk& disk) const;
};

class LogRetention {
 public:
    LogRetention(Log& log, LogFiles& files, ProducerState& producers)
        : log_(log), files_(files), producers_(producers) {}

    /// Retention by time and size: what is due, never above the high watermark nor what a crash leaves as it is;
    /// nothing when nothing is. The caller makes it durable, lets it go, notes the log start on disk, and calls
    /// delete_expired(). Errors: no_space, also where a checkpoint must come first and found none.
    Result<std::optional<Expiry>> find_expired(Timestamp now, Offset high_watermark);
    /// Moves the log start up. Requires: `expiry` was made durable.
    void let_go(const Expiry& expiry);
    /// Deletes the segments behind the log start, so many of them. Returns the files, which the caller removes after
    /// file.delete.delay.ms. Requires: the log start is noted on disk, since after a crash some of them may be there
    /// again and others not.
    Result<std::vector<std::string>> delete_expired(std::size_t most_segments = SIZE_MAX);
    void remove_expired_producers(Timestamp now);
    /// `shortage`: the reason why the checkpoint was not written, if any.
    void on_checkpoint(std::optional<Error> shortage) { checkpoint_refused_ = std::move(shortage); }
    void check_invariants() const;

 private:
    Log& log_;
    LogFiles& files_;
    ProducerState& producers_;
    std::optional<Error> checkpoint_refused_;
};

}  // namespace moldau::storage
