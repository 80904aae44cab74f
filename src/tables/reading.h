#pragma once
// The limits and errors with which tables read their topics.

#include <moldau/client/session.h>

namespace moldau::tables {

/// A partition that delivers nothing for so long has no leader, or its remote storage fails.
inline constexpr runtime::Duration longest_silence = std::chrono::seconds(20);
/// A larger response holds the shard of the producers longer, and its buffers would be fresh memory each time.
inline constexpr std::int32_t max_fetch_bytes = 1 << 20;

inline std::unexpected<Error> cluster_error(const client::Failure& failure) {
    return fail(Errc::io, failure.message);
}

}  // namespace moldau::tables
