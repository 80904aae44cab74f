#include <algorithm>

#include <moldau/storage/journal_linger.h>

namespace moldau::storage {
namespace {

constexpr runtime::Duration linger_step = std::chrono::microseconds(20);
/// A shorter wait does not pay for its timer.
constexpr runtime::Duration shortest_linger = std::chrono::microseconds(100);
/// Keeps the wait in proportion on a fast disk.
constexpr int max_linger_in_writes = 3;
/// Producers that a write has served get this part of its time to send again.
constexpr int writes_per_return_time = 5;
constexpr unsigned max_skipped_waits = 16;

}  // namespace

bool JournalLinger::expects_return(std::size_t written, std::size_t waiting) {
    if (skipped_ == 0)
        failures_ = written >= worthwhile_appends_ ? failures_ / 2 : std::min(failures_ + 1, max_skipped_waits);
    skipped_ = skipped_ + 1 < failures_ ? skipped_ + 1 : 0;
    worthwhile_appends_ = waiting + written - written / 3;
    return skipped_ == 0;
}

JournalLinger::Wait JournalLinger::on_written(runtime::Duration took, std::size_t written, std::size_t waiting) {
    under_load_ = waiting > 0 ? std::min(under_load_ + linger_step, limit_) : under_load_ / 2;
    // Appends gather by themselves during a slow write, so it counts against the limit.
    const runtime::Duration for_load = std::min({under_load_, max_linger_in_writes * took, limit_ - took});
    const runtime::Duration for_return =
        expects_return(written, waiting) ? std::min(took / writes_per_return_time, limit_) : runtime::Duration{};
    const runtime::Duration time = std::max(for_load, for_return);
    if (time < shortest_linger || written + waiting < 2) return {};
    return {time, written + waiting};
}

}  // namespace moldau::storage
