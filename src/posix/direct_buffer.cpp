#include "direct_buffer.h"

#include <algorithm>
#include <new>
#include <sys/mman.h>

#include <moldau/base/byte_parts.h>

namespace moldau::posix {
namespace {

/// Enough for a node that is almost idle.
constexpr std::size_t small_buffer_bytes = 64 << 10;
/// The kernel pins a huge page at once, and passes it to the device as one piece.
constexpr std::size_t huge_page_bytes = 2 << 20;

}  // namespace

void DirectBuffer::grow_for(std::size_t wanted_bytes) {
    const std::size_t size = wanted_bytes <= small_buffer_bytes ? small_buffer_bytes : huge_page_bytes;
    if (size <= capacity_) return;
    auto* memory = static_cast<std::uint8_t*>(std::aligned_alloc(size, size));
    if (memory == nullptr) throw std::bad_alloc();
    if (size == huge_page_bytes) ::madvise(memory, size, MADV_HUGEPAGE);  // only a hint
    memory_.reset(memory);
    capacity_ = size;
}

ByteView DirectBuffer::fill(std::span<const ByteView> parts, std::size_t skip, std::size_t total_bytes) {
    grow_for(total_bytes - skip);
    const MutableBytes filled(memory_.get(), std::min(capacity_, total_bytes - skip));
    copy_from_parts(parts, skip, filled);
    return filled;
}

}  // namespace moldau::posix
