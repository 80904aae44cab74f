#pragma once
// Runs the tasks of a service, lets them wait for their next turn, and ends them. Owned by the service; on one shard.

#include <moldau/runtime/holding.h>

namespace moldau::background {

class Scheduler {
 public:
    explicit Scheduler(runtime::Shard& shard) : shard_(shard), changed_(shard), tasks_(shard) {}

    /// Starts a task that join() waits for. Requires: it ends soon once is_stopped().
    void spawn(runtime::Task<void> task) {
        runtime::spawn(shard_, runtime::run_holding(std::move(task), tasks_.enter()));
    }

    /// Completes with false at `deadline` or once stopped, and with true after wake().
    runtime::Task<bool> wait(runtime::TimePoint deadline = runtime::never) {
        if (is_stopped_) co_return false;
        const bool is_woken = co_await changed_.wait(deadline);
        co_return is_woken && !is_stopped_;
    }
    /// Ends the current waits. Later ones are not affected.
    void wake() { changed_.notify_all(); }

    /// Ends the current and all later waits.
    void stop() {
        if (!std::exchange(is_stopped_, true)) changed_.notify_all();
    }
    bool is_stopped() const { return is_stopped_; }
    /// Stops, and waits for the tasks.
    runtime::Task<void> join() {
        stop();
        co_await tasks_.close();
    }

 private:
    runtime::Shard& shard_;
    bool is_stopped_ = false;
    runtime::Signal changed_;
    runtime::Gate tasks_;
};

}  // namespace moldau::background
