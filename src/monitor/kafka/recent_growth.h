#pragma once
// Rates, means and quantiles of the recent past. Kafka reports them as gauges, while Moldau only counts. They come from
// the difference between two scrapes, so requests pay nothing for them. Pure.

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include <moldau/metrics/snapshot.h>

namespace moldau::monitor {

struct TimedSnapshot {
    std::chrono::nanoseconds uptime{};
    std::shared_ptr<const metrics::Snapshot> counted{};  ///< null for the start of the process, where all is zero
};

/// What the shards have counted between two snapshots.
struct RecentGrowth {
    TimedSnapshot from;
    TimedSnapshot to;

    /// Returns the growth of each number of one series. Requires: `to` has the series.
    std::vector<std::uint64_t> of(std::string_view metric, std::uint32_t key = 0) const;
    double per_second(std::uint64_t growth) const;
};

/// A few earlier snapshots. Owned by the monitor, on the first shard.
class SnapshotHistory {
 public:
    /// The shortest of the windows that Kafka's own rates have.
    static constexpr std::chrono::seconds min_window{30};

    /// Returns the growth since the newest snapshot that is at least min_window old, or else since the start.
    RecentGrowth add(TimedSnapshot snapshot);

 private:
    std::deque<TimedSnapshot> snapshots_{TimedSnapshot{}};
};

// `histogram`: the counts of DurationBuckets, then the sum. Both return NaN if it is empty.

double mean_ms(std::span<const std::uint64_t> histogram);
/// Interpolates within the bucket, as Prometheus' histogram_quantile() does.
double quantile_ms(std::span<const std::uint64_t> histogram, double quantile);

std::uint64_t event_count(std::span<const std::uint64_t> histogram);

}  // namespace moldau::monitor
