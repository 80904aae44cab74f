#include "recent_growth.h"

#include <algorithm>
#include <limits>
#include <numeric>
#include <utility>

namespace moldau::monitor {
namespace {

/// Limits the number of snapshots that frequent scrapes leave.
constexpr std::chrono::seconds min_snapshot_distance{5};
constexpr double ns_per_ms = 1e6;
constexpr double not_a_number = std::numeric_limits<double>::quiet_NaN();

}  // namespace

std::vector<std::uint64_t> RecentGrowth::of(std::string_view metric, std::uint32_t key) const {
    std::vector<std::uint64_t> numbers = to.counted->series(metric).at(key);
    if (!from.counted) return numbers;
    const metrics::Series& earlier = from.counted->series(metric);
    if (const auto found = earlier.find(key); found != earlier.end())
        for (std::size_t i = 0; i < numbers.size(); ++i) numbers[i] -= std::min(numbers[i], found->second[i]);
    return numbers;
}

double RecentGrowth::per_second(std::uint64_t growth) const {
    return static_cast<double>(growth) / std::chrono::duration<double>(to.uptime - from.uptime).count();
}

RecentGrowth SnapshotHistory::add(TimedSnapshot snapshot) {
    while (snapshots_.size() > 1 && snapshot.uptime - snapshots_[1].uptime >= min_window) snapshots_.pop_front();
    if (snapshot.uptime - snapshots_.back().uptime >= min_snapshot_distance) snapshots_.push_back(snapshot);
    return {snapshots_.front(), std::move(snapshot)};
}

std::uint64_t event_count(std::span<const std::uint64_t> histogram) {
    return std::accumulate(histogram.begin(), histogram.end() - 1, std::uint64_t{0});
}

double mean_ms(std::span<const std::uint64_t> histogram) {
    const std::uint64_t count = event_count(histogram);
    if (count == 0) return not_a_number;
    return static_cast<double>(histogram.back()) / static_cast<double>(count) / ns_per_ms;
}

double quantile_ms(std::span<const std::uint64_t> histogram, double quantile) {
    const std::uint64_t count = event_count(histogram);
    if (count == 0) return not_a_number;
    double rank = quantile * static_cast<double>(count);
    double lower_ms = 0;
    for (std::size_t i = 0; i < metrics::DurationBuckets::bounds_ns.size(); ++i) {
        const double upper_ms = static_cast<double>(metrics::DurationBuckets::bounds_ns[i]) / ns_per_ms;
        const auto in_bucket = static_cast<double>(histogram[i]);
        if (histogram[i] > 0 && rank <= in_bucket) return lower_ms + ((upper_ms - lower_ms) * rank / in_bucket);
        rank -= in_bucket;
        lower_ms = upper_ms;
    }
    return lower_ms;
}

}  // namespace moldau::monitor
