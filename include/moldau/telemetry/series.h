#pragma once
// The values that clients have pushed to this broker, for /metrics. Pure.

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <moldau/telemetry/points.h>

namespace moldau::telemetry {

/// The series of one name.
struct Family {
    std::string name;
    bool is_counter = false;
    std::vector<std::pair<std::string, double>> samples{};  ///< by their labels
};

struct TelemetryCounters {
    std::uint64_t pushes = 0;
    std::uint64_t rejected_pushes = 0;
    std::uint64_t dropped_points = 0;
};

class SeriesTable {
 public:
    /// Drops and counts the points that would exceed max_series or max_series_per_client_id.
    void add(const std::string& client_id, Points pushed, std::int64_t now_ms, std::int64_t lifetime_ms);
    void count_rejected_push() { ++counters_.rejected_pushes; }

    /// Removes the expired series, and returns the others.
    std::vector<Family> read(std::int64_t now_ms);
    const TelemetryCounters& counters() const { return counters_; }

 private:
    using Owners = std::map<std::string, std::size_t>;  ///< numbers of series by client id
    struct Series {
        Owners::iterator owner;
        bool is_counter = false;
        double value = 0;
        std::int64_t expires_at_ms = 0;
    };

    void expire(std::int64_t now_ms);

    std::map<std::pair<std::string, std::string>, Series> series_;  ///< by name and labels
    Owners owners_;
    std::int64_t next_sweep_ms_ = 0;
    TelemetryCounters counters_;
};

}  // namespace moldau::telemetry
