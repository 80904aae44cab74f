#pragma once
// The aligned memory through which a file's direct writes pass.

#include <cstdlib>
#include <memory>
#include <span>

#include <moldau/base/bytes.h>

namespace moldau::posix {

class DirectBuffer {
 public:
    /// Copies as much of `parts` as fits, from their byte `skip` on. The result is valid until the next call.
    ByteView fill(std::span<const ByteView> parts, std::size_t skip, std::size_t total_bytes);

 private:
    void grow_for(std::size_t wanted_bytes);

    std::unique_ptr<std::uint8_t, decltype(&std::free)> memory_{nullptr, std::free};
    std::size_t capacity_ = 0;
};

}  // namespace moldau::posix
