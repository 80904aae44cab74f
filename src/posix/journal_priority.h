#pragma once
// Lets readers of old segments leave a congested device to the journal, for which producers wait. A cloud volume serves
// its queue in order, so a reader with the kernel's readahead would otherwise take half of the bandwidth.
// One for each log directory. Thread-safe.

#include <atomic>
#include <chrono>
#include <cstddef>

namespace moldau::posix {

class JournalPriority {
 public:
    using Clock = std::chrono::steady_clock;

    /// The journal has written `size` bytes between these times.
    void on_write(std::size_t size, Clock::time_point begin, Clock::time_point end) {
        if (end - begin > usual_latency + usual_time_per_byte * size)
            congested_until_.store(end + congestion_time, std::memory_order_relaxed);
    }

    /// Returns whether a read of `size` bytes that was asked for at `asked_at` should still wait.
    bool delays_read(std::size_t size, Clock::time_point asked_at, Clock::time_point now) const {
        return size >= least_delayed_bytes && now - asked_at < longest_delay_per_byte * size &&
               now < congested_until_.load(std::memory_order_relaxed);
    }

 private:
    /// A write that takes longer than these two together has stood in a queue.
    static constexpr std::chrono::milliseconds usual_latency{3};
    static constexpr std::chrono::nanoseconds usual_time_per_byte{5};
    static constexpr std::chrono::milliseconds congestion_time{50};
    static constexpr std::size_t least_delayed_bytes = 32 << 10;
    /// Each reader keeps about 20 MB/s.
    static constexpr std::chrono::nanoseconds longest_delay_per_byte{45};

    std::atomic<Clock::time_point> congested_until_ = Clock::time_point::min();
};

}  // namespace moldau::posix
