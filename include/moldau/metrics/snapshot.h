#pragma once
// The numbers of several shards at the time of a scrape. Made on one shard, which collects them from the others.

#include <string>
#include <vector>

#include <moldau/metrics/shard_metrics.h>

namespace moldau::metrics {

/// Stands for the control thread, which is no numbered shard.
inline constexpr unsigned control_shard = static_cast<unsigned>(-1);

class Snapshot {
 public:
    /// Adds the numbers of one shard, or of control_shard. Requires: on that shard, while nobody else uses the
    /// snapshot.
    void add(const ShardMetrics& metrics, unsigned shard);

    /// Returns the sum over the shards. Requires: a metric has that name, and at least one shard was added.
    const Series& series(std::string_view name) const;
    /// Returns the label pairs of one of those series.
    std::string labels(std::string_view name, std::uint32_t key) const;

    /// Returns the connections of each shard.
    const std::map<unsigned, ConnectionsByListener>& listeners() const { return listeners_; }

    /// All metrics in Prometheus' text format. Requires: at least one shard was added.
    void write(std::string& out) const;

 private:
    std::size_t index_of(std::string_view name) const;

    std::map<unsigned, ConnectionsByListener> listeners_;
    std::vector<Description> descriptions_;
    std::vector<Series> series_;  ///< of each description
};

}  // namespace moldau::metrics
