#pragma once
// The conditions of a streams group that each heartbeat response repeats until they end.

#include <cstdint>

namespace moldau::coordinator {

/// The numbers are those of the protocol.
enum class StreamsStatus : std::int8_t {
    stale_topology = 0,
    missing_source_topics = 1,
    incorrectly_partitioned_topics = 2,
    missing_internal_topics = 3,
    shutdown_application = 4,
    assignment_delayed = 5,
    missing_client_tags = 6,
};

/// A member that waits for tasks sends its next heartbeat after this time at the latest.
inline constexpr std::int32_t waiting_heartbeat_interval_ms = 500;

}  // namespace moldau::coordinator
