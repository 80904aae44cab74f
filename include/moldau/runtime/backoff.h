#pragma once
// The pauses between the tries of one operation. Each is twice the last, up to a limit. Pure.

#include <algorithm>

#include <moldau/runtime/time.h>

namespace moldau::runtime {

class Backoff {
 public:
    /// Without `longest`, each call of next() must name a limit.
    constexpr explicit Backoff(Duration first, Duration longest = Duration::max()) : first_(first), longest_(longest) {}

    /// Returns the next pause. `limit` shortens it, and later ones double from there.
    constexpr Duration next(Duration limit = Duration::max()) {
        const Duration doubled = last_ > Duration::max() / 2 ? Duration::max() : 2 * last_;
        last_ = std::min({std::max(doubled, first_), longest_, limit});
        return last_;
    }

    /// Begins with the first pause again.
    constexpr void reset() { last_ = {}; }

 private:
    Duration first_;
    Duration longest_;
    Duration last_{};
};

}  // namespace moldau::runtime
