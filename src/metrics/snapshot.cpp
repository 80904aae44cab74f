#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/metrics/snapshot.h>
#include <moldau/metrics/text_format.h>

namespace moldau::metrics {

void Snapshot::add(const ShardMetrics& metrics, unsigned shard) {
    if (descriptions_.empty())
        for (const Metric* metric : metrics.all()) descriptions_.push_back(metric->description());
    series_.resize(descriptions_.size());
    for (std::size_t i = 0; i < series_.size(); ++i) metrics.all()[i]->add_to(series_[i], shard);
    listeners_[shard] = metrics.listeners;
}

std::size_t Snapshot::index_of(std::string_view name) const {
    const auto found = std::ranges::find(descriptions_, name, &Description::name);
    MOLDAU_ASSERT(found != descriptions_.end());
    return static_cast<std::size_t>(found - descriptions_.begin());
}

const Series& Snapshot::series(std::string_view name) const {
    return series_[index_of(name)];
}

std::string Snapshot::labels(std::string_view name, std::uint32_t key) const {
    const Description& description = descriptions_[index_of(name)];
    return description.labels == nullptr ? "" : description.labels(key);
}

void Snapshot::write(std::string& out) const {
    for (std::size_t i = 0; i < series_.size(); ++i) write_metric(out, descriptions_[i], series_[i]);
}

}  // namespace moldau::metrics
