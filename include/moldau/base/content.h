#pragma once
// The bytes of an object or a request to write. They are read in pieces, and more than once.

#include <cstdint>
#include <functional>

#include <moldau/base/bytes.h>
#include <moldau/base/result.h>

namespace moldau {

struct Content {
    std::uint64_t size_bytes = 0;
    /// Fills all of `into`, which ends within the content.
    std::function<Result<>(MutableBytes into, std::uint64_t position)> read;

    /// Requires: `bytes` outlive the result.
    static Content of(ByteView bytes);
    /// Calls `take` for consecutive pieces, until it fails.
    Result<> for_each_piece(const std::function<Result<>(ByteView piece, std::uint64_t position)>& take) const;
};

}  // namespace moldau
