#pragma once
// Writes events of the cluster to the log without flooding it. Equal events of many partitions share a line. Frequent
// repeats are held back and summed up later. The debug level shows each partition. Used on the shard of its owner.

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <moldau/base/log.h>
#include <moldau/runtime/time.h>

namespace moldau::node {

struct LogEvent {
    log::Level level = log::Level::info;
    std::string text;
    std::string partition{};  ///< "orders-0"; empty if the event is not about a partition
    bool is_unclean_election = false;
};

class EventLog {
 public:
    static constexpr std::chrono::seconds window{10};
    static constexpr int lines_per_window = 3;              ///< with the same text
    static constexpr int lines_per_flush = 20;              ///< about partitions, apart from warnings
    static constexpr int partition_lines_per_window = 200;  ///< of all texts together, likewise

    void add(LogEvent event);
    /// Writes the added events that are not held back.
    void flush(runtime::TimePoint now);
    void flush_all() {
        flush(runtime::never);
        entries_.clear();
        window_end_ = runtime::TimePoint::min();
    }
    /// Returns whether events about partitions are only counted at present.
    bool is_flooded() const { return partition_lines_ >= partition_lines_per_window; }
    /// Returns when flush() will write events that are held back; `never` if there are none.
    runtime::TimePoint next_flush() const;

 private:
    struct Entry {
        log::Level level = log::Level::info;
        std::size_t count = 0;                ///< of events that are not written yet
        std::vector<std::string> partitions;  ///< of the first few of them
        std::uint64_t sequence = 0;           ///< of the first of them
        bool is_held_back = false;
        int lines = 0;  ///< in the current window
        runtime::TimePoint window_end = runtime::TimePoint::min();
    };

    static std::string line_of(const std::string& text, const Entry& entry);

    std::map<std::string, Entry> entries_;  ///< by text
    std::uint64_t next_sequence_ = 0;
    runtime::TimePoint window_end_ = runtime::TimePoint::min();
    int partition_lines_ = 0;  ///< in that window
    std::size_t omitted_ = 0;  ///< events that no line has counted yet
};

}  // namespace moldau::node
