#pragma once
// What this process uses of the machine.

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace moldau::posix {

struct ProcessUsage {
    std::chrono::microseconds cpu_time{};  ///< user and system
    std::uint64_t resident_bytes = 0;
    std::uint64_t virtual_bytes = 0;
    std::uint64_t disk_read_bytes = 0;     ///< from devices, not from the page cache
    std::uint64_t disk_written_bytes = 0;  ///< pages that this process has made dirty, and direct writes
    std::size_t open_files = 0;
    std::size_t max_open_files = 0;
};

/// Takes longer the more files are open: do it on the I/O pool.
ProcessUsage process_usage();

}  // namespace moldau::posix
