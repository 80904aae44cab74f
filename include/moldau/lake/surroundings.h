#pragma once
// The clock and the random numbers of the code that writes tables.

#include <cstdint>
#include <functional>

#include <moldau/base/ids.h>

namespace moldau::lake {

/// All are called on the threads that use their owner.
struct Surroundings {
    std::function<Timestamp()> now;
    std::function<std::uint64_t()> random;  ///< names files and snapshots, so no two writers may share a sequence
    std::function<bool()> is_stopped{};     ///< ends a series of uploads; may be empty
};

}  // namespace moldau::lake
