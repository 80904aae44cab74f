#pragma once
// The clock, the random numbers and the memory of the code that writes tables.

#include <cstdint>
#include <functional>

#include <moldau/base/ids.h>
#include <moldau/lake/memory_budget.h>

namespace moldau::lake {

/// All are called on the threads that use their owner.
struct Surroundings {
    std::function<Timestamp()> now;
    std::function<std::uint64_t()> random;  ///< names files and snapshots, so no two writers may share a sequence
    std::function<bool()> is_stopped{};     ///< ends a series of uploads; may be empty
    std::shared_ptr<MemoryBudget> memory = std::make_shared<MemoryBudget>();
};

}  // namespace moldau::lake
