#pragma once
// Lets any thread end the wait of one thread of the I/O pool.

#include <condition_variable>
#include <mutex>

#include <moldau/runtime/time.h>

namespace moldau::runtime {

class Wakeup {
 public:
    /// Ends the current wait, or else the next one.
    void notify() {
        std::unique_lock lock(mutex_);
        is_notified_ = true;
        lock.unlock();
        changed_.notify_one();
    }

    /// Waits in real time, so only the real disk calls it.
    void wait_for(Duration limit) {
        std::unique_lock lock(mutex_);
        changed_.wait_for(lock, limit, [this] { return is_notified_; });
        is_notified_ = false;
    }

 private:
    std::mutex mutex_;
    std::condition_variable changed_;
    bool is_notified_ = false;
};

}  // namespace moldau::runtime
