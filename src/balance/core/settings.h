#pragma once
// The settings below moldau.balance.

#include <cstdint>

#include <moldau/runtime/time.h>

namespace moldau::balance {

struct Settings {
    bool is_enabled = false;
    bool is_paused = false;
    runtime::Duration interval{};
    runtime::Duration settle_time{};
    runtime::Duration lost_after{};  ///< negative: never
    std::int64_t bytes_per_second = 0;
    std::size_t max_moves = 1;
    std::int64_t disk_percent = 100;
    runtime::Duration delete_delay{};  ///< log.segment.delete.delay.ms

    bool operator==(const Settings&) const = default;
};

}  // namespace moldau::balance
