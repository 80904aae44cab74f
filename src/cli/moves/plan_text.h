#pragma once
// Plans and the progress of moves, for people. Pure.

#include <string>

#include <moldau/client/admin/layout.h>
#include <moldau/runtime/time.h>

namespace moldau::cli {

/// Returns the first moves, and what each broker has before and after all of them.
std::string plan_text(const Layout& layout, const Moves& moves);

/// Returns the bytes that the moves copy.
std::int64_t bytes_to_copy(const Moves& moves);

struct MoveProgress {
    std::size_t moves = 0;
    std::size_t running = 0;
    std::int64_t missing_bytes = 0;
    std::int64_t bytes_per_second = 0;  ///< by which `missing_bytes` has been falling
    BrokerIds stopped{};                ///< brokers that should copy but do not run
};

/// "12 of 40 moves done; 1.2 GiB to copy at 50.0 MiB/s, about 25 s left"
std::string progress_text(const MoveProgress& progress);

}  // namespace moldau::cli
