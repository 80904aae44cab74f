#include "store/paces.h"

#include <algorithm>

namespace moldau::remote {
namespace {

/// The pace is that of about so many recent bytes, because clients fetch in bursts.
constexpr double remembered_bytes = 16 << 20;
/// A longer pause would slow down a reader long after it has resumed.
constexpr double max_pause_s = 10;
/// A few quick requests do not show yet that a reader is fast.
constexpr double max_ahead_per_read_byte = 8;
constexpr std::size_t max_known_readers = 16'384;

}  // namespace

Paces::Readers::iterator Paces::find(const tiering::PartitionKey& partition, Offset from) {
    const auto found = readers_.lower_bound({partition, from});
    const bool is_continued = found != readers_.end() && found->first.first == partition && found->second.from <= from;
    return is_continued ? found : readers_.end();
}

std::uint64_t Paces::on_request(const tiering::PartitionKey& partition, Offset from, runtime::TimePoint now) {
    const auto found = find(partition, from);
    if (found == readers_.end()) return 0;
    Reader& reader = found->second;
    if (!std::exchange(reader.has_returned, true)) {
        reader.pauses_s += std::min(std::chrono::duration<double>(now - reader.served_at).count(), max_pause_s);
        reader.bytes_ahead =
            static_cast<std::uint64_t>(reader.bytes / std::max(reader.pauses_s, 1 / max_ahead_per_read_byte));
    }
    return reader.bytes_ahead;
}

void Paces::on_response(const tiering::PartitionKey& partition, Offset from, Offset end, std::size_t size_bytes,
                        runtime::TimePoint now) {
    Reader before;
    if (const auto found = find(partition, from); found != readers_.end()) before = readers_.extract(found).mapped();
    if (readers_.size() >= max_known_readers) return;
    const auto bytes = static_cast<double>(size_bytes);
    const double fading = remembered_bytes / (remembered_bytes + bytes);
    readers_[{partition, end}] = {
        .from = from, .served_at = now, .bytes = before.bytes * fading + bytes, .pauses_s = before.pauses_s * fading};
}

void Paces::forget_before(runtime::TimePoint time) {
    std::erase_if(readers_, [time](const auto& each) { return each.second.served_at < time; });
}

}  // namespace moldau::remote
