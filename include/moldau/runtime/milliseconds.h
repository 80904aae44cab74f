#pragma once
// The monotonic time as pure state machines take it.

#include <chrono>
#include <cstdint>

#include <moldau/runtime/time.h>

namespace moldau::runtime {

/// Returns the whole milliseconds since the clock's epoch.
constexpr std::int64_t to_ms(TimePoint time) {
    return std::chrono::duration_cast<std::chrono::milliseconds>(time.time_since_epoch()).count();
}

}  // namespace moldau::runtime
