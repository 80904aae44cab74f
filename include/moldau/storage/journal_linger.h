#pragma once
// Decides how long a shard gathers appends before it submits them to the journal (ADR 0018). Pure.
//
// The time grows while each write finds new appends waiting at its end, and halves when one does not. A lone producer
// therefore never waits, and a few soon share their writes without waiting.

#include <moldau/runtime/time.h>

namespace moldau::storage {

class JournalLinger {
 public:
    explicit JournalLinger(runtime::Duration limit) : limit_(limit) {}

    /// An append has asked for a flush while a write was in flight.
    void on_overlap() { has_overlap_ = true; }
    void on_written(runtime::TimePoint begun, runtime::TimePoint now);

    /// Returns whether appends should wait for the write in flight, and then until end().
    bool is_active() const { return is_active_; }
    runtime::TimePoint end() const { return end_; }

 private:
    runtime::Duration limit_;
    runtime::Duration time_{};
    runtime::TimePoint end_{};
    bool has_overlap_ = false;
    bool is_active_ = false;
};

}  // namespace moldau::storage
