#pragma once
// The clock and the random numbers of the code that writes tables.

#include <cstdint>
#include <functional>

#include <moldau/base/ids.h>

namespace moldau::lake {

/// Both are called on the threads that use their owner.
struct Surroundings {
    std::function<Timestamp()> now;
    std::function<std::uint64_t()> random;  ///< names files and snapshots, so no two writers may share a sequence
};

}  // namespace moldau::lake
