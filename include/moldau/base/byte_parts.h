#pragma once
// Bytes that lie in several pieces, as a vectored write takes them.

#include <algorithm>
#include <span>

#include <moldau/base/assert.h>
#include <moldau/base/bytes.h>

namespace moldau {

inline std::size_t size_of_parts(std::span<const ByteView> parts) {
    std::size_t size = 0;
    for (const ByteView part : parts) size += part.size();
    return size;
}

/// Fills `into` with the bytes from `skip` on. Requires: there are so many.
inline void copy_from_parts(std::span<const ByteView> parts, std::size_t skip, MutableBytes into) {
    for (ByteView part : parts) {
        if (into.empty()) break;
        const std::size_t skipped = std::min(skip, part.size());
        skip -= skipped;
        part = part.subspan(skipped, std::min(part.size() - skipped, into.size()));
        std::ranges::copy(part, into.begin());
        into = into.subspan(part.size());
    }
    MOLDAU_ASSERT(into.empty());
}

}  // namespace moldau
