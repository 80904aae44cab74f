#pragma once

#include <cstdint>

#include <moldau/client/namespaces.h>

namespace moldau::client {

/// Where a consumer begins in each partition.
struct StartPosition {
    enum class Kind : std::uint8_t { latest, earliest, offset, before_end, time, ago };
    Kind kind = Kind::latest;
    std::int64_t value = 0;  ///< an offset, a count of records before the end, ms since 1970, or ms before now
    friend bool operator==(const StartPosition&, const StartPosition&) = default;
};

}  // namespace moldau::client
