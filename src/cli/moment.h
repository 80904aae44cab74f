#pragma once

#include <cstdint>

namespace moldau::cli {

/// A point in time as the user gave it.
struct Moment {
    std::int64_t ms = 0;  ///< since 1970, or before now
    bool is_before_now = false;
    friend bool operator==(const Moment&, const Moment&) = default;
};

}  // namespace moldau::cli
