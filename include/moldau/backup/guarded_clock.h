#pragma once
// A wall clock that disregards a jump until it has lasted, so that a wrong clock removes nothing from the store. Pure.

#include <cstdint>
#include <optional>

#include <moldau/base/ids.h>
#include <moldau/runtime/time.h>

namespace moldau::backup {

class GuardedClock {
 public:
    /// Of the wall clock, and of the time that it would show without its last jump.
    struct Reading {
        Timestamp earliest;
        Timestamp latest;
        /// False soon after the start, when the clock may still be corrected. A jump then counts at once, and the
        /// trial begins again.
        bool is_trusted = true;
    };

    /// Requires: it is called every few minutes at least, with rising `now`. `delay_ms`: of deletions; the trial takes
    /// a tenth of it, and at most ten minutes.
    Reading read(Timestamp wall, runtime::TimePoint now, std::int64_t delay_ms);

 private:
    /// The difference between the wall clock and the monotonic one, and since when it has held.
    struct Setting {
        std::int64_t offset_ms;
        runtime::TimePoint since;
    };

    std::optional<Setting> accepted_;
    std::optional<Setting> jumped_;
    bool is_trusted_ = false;
};

}  // namespace moldau::backup
