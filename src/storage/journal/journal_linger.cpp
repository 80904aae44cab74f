#include <algorithm>
#include <utility>

#include <moldau/storage/journal_linger.h>

namespace moldau::storage {
namespace {

constexpr runtime::Duration linger_step = std::chrono::microseconds(20);
/// A shorter wait does not pay for its timer.
constexpr runtime::Duration shortest_linger = std::chrono::microseconds(100);
/// Keeps the wait in proportion on a fast disk.
constexpr int max_linger_in_writes = 3;

}  // namespace

void JournalLinger::on_written(runtime::TimePoint begun, runtime::TimePoint now) {
    time_ = std::exchange(has_overlap_, false) ? std::min(time_ + linger_step, limit_) : time_ / 2;
    // Appends gather by themselves during a slow write, so it counts against the limit.
    const runtime::Duration wait = std::min({time_, max_linger_in_writes * (now - begun), limit_ - (now - begun)});
    is_active_ = wait >= shortest_linger;
    end_ = is_active_ ? now + wait : now;
}

}  // namespace moldau::storage
