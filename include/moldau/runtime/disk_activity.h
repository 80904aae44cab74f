#pragma once
// Shows whether the calls on one directory make progress, without reading a clock for each. Any thread may begin a
// call. One watcher at a time calls has_advanced().

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <utility>

namespace moldau::runtime {

class DiskActivity {
 public:
    /// Counts as a pending call while it lives.
    class Call {
     public:
        /// `activity` is null for a path that nobody watches.
        explicit Call(DiskActivity* activity)
            : pending_(activity == nullptr ? nullptr : &activity->own_lane().pending.at(activity->round_)) {
            if (pending_ != nullptr) ++*pending_;
        }
        Call(const Call&) = delete;
        Call& operator=(const Call&) = delete;
        ~Call() {
            if (pending_ != nullptr) --*pending_;
        }

     private:
        std::atomic<std::uint32_t>* pending_;
    };

    /// A sync has ended, so the device works. An older call may then take long for its size.
    void on_sync() { has_synced_.store(true, std::memory_order_relaxed); }

    /// Returns whether a sync has ended since the last check, or all calls have that were pending at the last one that
    /// found no older ones.
    bool has_advanced() {
        const unsigned older = 1 - round_;
        const bool has_drained =
            std::ranges::all_of(lanes_, [older](const Lane& lane) { return lane.pending.at(older) == 0; });
        if (has_drained) round_ = older;
        return has_synced_.exchange(false, std::memory_order_relaxed) || has_drained;
    }

 private:
    /// Threads count in separate cache lines, because each append is a call.
    struct alignas(64) Lane {
        std::array<std::atomic<std::uint32_t>, 2> pending{};  ///< by round
    };

    Lane& own_lane() {
        static std::atomic<unsigned> threads = 0;
        thread_local const unsigned number = threads++;
        return lanes_.at(number % lanes_.size());
    }

    std::atomic<unsigned> round_ = 0;  ///< in which new calls are counted
    std::array<Lane, 64> lanes_{};
    std::atomic<bool> has_synced_ = false;
};

}  // namespace moldau::runtime
