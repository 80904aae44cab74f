#include "gathered_batches.h"

#include <algorithm>

#include <moldau/base/assert.h>

namespace moldau::storage {
namespace {

/// A larger batch gains little from company, and so do more of them.
constexpr std::size_t max_gathered_batch_bytes = 64 << 10;
constexpr std::uint64_t enough_gathered_bytes = 256 << 10;
/// A segment that is closed early keeps what it has reserved. That is at most an eighth of its size.
constexpr std::uint64_t size_per_reservation = 8;
constexpr std::uint64_t max_reservation_bytes = 1 << 20;

}  // namespace

bool GatheredBatches::is_full() const {
    return size_bytes_ >= enough_gathered_bytes;
}

void GatheredBatches::reserve(runtime::File& file, std::uint64_t position, std::size_t size,
                              std::uint64_t max_file_bytes) {
    const std::uint64_t step = std::min(position / size_per_reservation, max_reservation_bytes);
    if (has_room(position, size) || !can_reserve_ || size > max_gathered_batch_bytes || step < 2 * size) return;
    const std::uint64_t begin = std::max(position, reserved_end_);
    const std::uint64_t end = std::max(std::min(position + step, max_file_bytes), position + size);
    can_reserve_ = file.reserve(begin, end - begin);
    if (can_reserve_) reserved_end_ = end;
}

std::size_t GatheredBatches::count_last(std::uint64_t bytes) const {
    std::size_t count = 0;
    std::uint64_t sum = 0;
    while (sum < bytes && count < batches_.size()) sum += batches_[batches_.size() - ++count].size();
    return sum == bytes ? count : 0;
}

bool GatheredBatches::add(std::uint64_t position, ByteView batch, const BufferOwner& owner) {
    if (failure_ || batch.size() > max_gathered_batch_bytes || !has_room(position, batch.size())) return false;
    batches_.push_back(batch);
    owners_.push_back(owner);
    size_bytes_ += batch.size();
    return true;
}

Result<> GatheredBatches::write(runtime::File& file, std::uint64_t end) {
    MOLDAU_ASSERT(size_bytes_ <= end && end <= reserved_end_);
    if (!failure_) {
        // The log has told the offsets to its producers' state and its indexes, so no error can be taken back.
        if (const Result<> written = file.write_at(batches_, end - size_bytes_); !written)
            failure_ = Error{Errc::io, written.error().message};
        batches_.clear();
        owners_.clear();
    }
    if (failure_) return std::unexpected(*failure_);
    size_bytes_ = 0;
    return {};
}

}  // namespace moldau::storage
