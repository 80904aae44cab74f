#pragma once
// The settings of one streams group: its own, or the broker's where it has none.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "../turn.h"

namespace moldau::coordinator::streams {

struct Settings {
    std::int32_t session_timeout_ms;
    std::int32_t heartbeat_interval_ms;
    std::int32_t assignment_interval_ms;  ///< least pause between two targets
    std::int32_t initial_delay_ms;        ///< of the first target after the group was empty
    std::int32_t standby_replicas;
    std::int32_t task_offset_interval_ms;
    std::int64_t acceptable_recovery_lag;
    std::vector<std::string> rack_tags;  ///< client tags that every member should have
};

Settings settings_of(const Turn& turn, std::string_view group_id);

}  // namespace moldau::coordinator::streams
