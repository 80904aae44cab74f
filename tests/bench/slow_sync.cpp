// Preloaded into a broker, it makes the disk look like a basic cloud volume: each sync takes 2 ms longer, and the
// process gets at most 1,000 of them a second.

#include <algorithm>
#include <chrono>
#include <mutex>
#include <sys/syscall.h>
#include <thread>
#include <unistd.h>

namespace {

int slow_sync(long call, int descriptor) {
    using namespace std::chrono_literals;
    using Clock = std::chrono::steady_clock;
    static std::mutex mutex;
    static Clock::time_point last_start;
    std::unique_lock lock(mutex);
    const Clock::time_point start = last_start = std::max(Clock::now(), last_start + 1ms);
    lock.unlock();
    std::this_thread::sleep_until(start + 2ms);
    return static_cast<int>(::syscall(call, descriptor));
}

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name)
extern "C" int fsync(int descriptor) {
    return slow_sync(SYS_fsync, descriptor);
}

extern "C" int fdatasync(int descriptor) {
    return slow_sync(SYS_fdatasync, descriptor);
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
