#pragma once
// How far a copy is behind its source, and when it must wait for its followers. Pure.

#include <cstddef>
#include <optional>

#include <moldau/base/ids.h>
#include <moldau/runtime/time.h>

namespace moldau::mirror {

/// The lag is the age of the newest fetch whose high watermark is committed here, so it grows while the source is away.
class Lag {
 public:
    explicit Lag(runtime::TimePoint now) : current_at_(now) {}

    void on_response(Offset source_end, runtime::TimePoint asked_at) {
        source_end_ = source_end;
        if (!goal_) goal_ = Goal{source_end, asked_at};
    }
    void on_committed(Offset high_watermark) {
        if (!goal_ || high_watermark < goal_->end) return;
        current_at_ = goal_->asked_at;
        goal_.reset();
        has_caught_up_ = true;
    }
    /// The source's log may have become shorter.
    void on_comparison(Offset source_end) {
        source_end_ = source_end;
        if (goal_ && goal_->end > source_end) goal_.reset();
    }

    runtime::Duration at(runtime::TimePoint now) const { return now - current_at_; }
    /// Until then at() counts only from the construction.
    bool has_caught_up() const { return has_caught_up_; }
    /// Returns no_offset until the source has responded.
    Offset source_end() const { return source_end_; }

 private:
    struct Goal {
        Offset end;
        runtime::TimePoint asked_at;
    };
    runtime::TimePoint current_at_;
    std::optional<Goal> goal_;
    Offset source_end_ = no_offset;
    bool has_caught_up_ = false;
};

/// Followers stay in sync only if they reach the log's end now and then. A backlog would never let them, so the copy
/// waits for its commit after some bytes or some time.
class CommitWindow {
 public:
    void on_append(std::size_t bytes, bool was_committed, runtime::TimePoint now) {
        if (was_committed) *this = CommitWindow(now);
        bytes_ += bytes;
    }
    /// Requires: some records are not committed.
    bool is_full(runtime::TimePoint now) const { return bytes_ >= max_bytes || now - opened_at_ >= max_time; }

    explicit CommitWindow(runtime::TimePoint now = {}) : opened_at_(now) {}

 private:
    static constexpr std::size_t max_bytes = 16 << 20;
    static constexpr runtime::Duration max_time = std::chrono::milliseconds(250);

    runtime::TimePoint opened_at_;
    std::size_t bytes_ = 0;
};

}  // namespace moldau::mirror
