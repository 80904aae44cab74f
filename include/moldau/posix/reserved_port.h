#pragma once
// A free TCP port that is known before anybody listens on it.

#include <cstdint>
#include <utility>

#include <moldau/base/result.h>

namespace moldau::posix {

/// Holds a socket that is bound to the port on all addresses, but does not listen. The system therefore gives the port
/// to nobody who asks for a free one, and refuses connections to it. A listener of any process may still bind it by its
/// number, because both sockets have SO_REUSEADDR.
class ReservedPort {
 public:
    /// Errors: io.
    static Result<ReservedPort> reserve();

    ReservedPort(ReservedPort&& other) noexcept : socket_(std::exchange(other.socket_, -1)), number_(other.number_) {}
    ReservedPort& operator=(ReservedPort&&) = delete;
    ~ReservedPort();

    std::uint16_t number() const { return number_; }

 private:
    explicit ReservedPort(int socket) : socket_(socket) {}

    int socket_;
    std::uint16_t number_ = 0;
};

}  // namespace moldau::posix
