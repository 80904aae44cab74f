#include <algorithm>

#include <moldau/telemetry/series.h>

namespace moldau::telemetry {

void SeriesTable::add(const std::string& client_id, Points pushed, std::int64_t now_ms, std::int64_t lifetime_ms) {
    if (now_ms >= next_sweep_ms_) expire(now_ms);
    ++counters_.pushes;
    counters_.dropped_points += pushed.dropped;
    const auto owner = owners_.try_emplace(client_id.substr(0, max_text_bytes)).first;
    for (Point& point : pushed.points) {
        std::pair key(std::move(point.name), std::move(point.labels));
        auto found = series_.find(key);
        if (found == series_.end()) {
            if (series_.size() >= max_series || owner->second >= max_series_per_client_id) {
                ++counters_.dropped_points;
                continue;
            }
            found = series_.emplace(std::move(key), Series{owner, point.kind == PointKind::counter_delta}).first;
            ++owner->second;
        }
        Series& series = found->second;
        series.value = point.value + (point.kind == PointKind::gauge ? 0 : series.value);
        series.expires_at_ms = std::max(series.expires_at_ms, now_ms + lifetime_ms);
    }
    if (owner->second == 0) owners_.erase(owner);
}

void SeriesTable::expire(std::int64_t now_ms) {
    constexpr std::int64_t sweep_interval_ms = 5'000;
    next_sweep_ms_ = now_ms + sweep_interval_ms;
    std::erase_if(series_, [this, now_ms](const auto& each) {
        const Series& series = each.second;
        if (series.expires_at_ms > now_ms) return false;
        if (--series.owner->second == 0) owners_.erase(series.owner);
        return true;
    });
}

std::vector<Family> SeriesTable::read(std::int64_t now_ms) {
    expire(now_ms);
    std::vector<Family> families;
    for (const auto& [key, series] : series_) {
        if (families.empty() || families.back().name != key.first) families.push_back({key.first, series.is_counter});
        families.back().samples.emplace_back(key.second, series.value);
    }
    return families;
}

}  // namespace moldau::telemetry
