#include "history/history.h"

#include <cmath>
#include <limits>

#include <fmt/format.h>

namespace moldau::console {
namespace {

constexpr float unknown_value = std::numeric_limits<float>::quiet_NaN();
/// Somewhat more than the usual samples span.
constexpr std::int64_t max_age_ms = 4'500'000;

}  // namespace

History::Series* History::find_or_add(const std::string& name) {
    if (const auto found = series_.find(name); found != series_.end()) return &found->second;
    if (series_.size() == max_series) return nullptr;
    Series& series = series_[name];
    for (const Sample& sample : samples_) series.slots.at(sample.slot) = sample.others;
    return &series;
}

void History::add(Timestamp time, const std::optional<Values>& values) {
    ++sample_count_;
    if (samples_.size() == max_samples) samples_.pop_front();
    // An unwatched console samples a large cluster less often.
    while (!samples_.empty() && time - samples_.front().time > max_age_ms) samples_.pop_front();
    std::erase_if(series_, [this](const auto& each) { return sample_count_ - each.second.last_use >= max_samples; });
    Sample& sample = samples_.emplace_back(time, sample_count_ % max_samples, values ? 0 : unknown_value);
    for (auto& [name, series] : series_) series.slots.at(sample.slot) = sample.others;
    if (!values) return;
    for (const auto& [name, value] : *values) {
        if (value == 0.0 || name.size() > max_name_bytes) continue;
        Series* series = find_or_add(name);
        if (series == nullptr) {
            sample.others = unknown_value;
            continue;
        }
        series->slots.at(sample.slot) = value ? static_cast<float>(*value) : unknown_value;
        series->last_use = sample_count_;
    }
}

void History::write_sums(Json& json, const std::vector<std::string>& names) const {
    std::array<double, max_samples> sums{};
    for (const std::string& name : names) {
        if (name.size() > max_name_bytes) sums.fill(static_cast<double>(unknown_value));
        const auto found = series_.find(name);
        for (const Sample& sample : samples_)
            sums.at(sample.slot) +=
                static_cast<double>(found == series_.end() ? sample.others : found->second.slots.at(sample.slot));
    }
    json.begin_array();
    for (const Sample& sample : samples_) {
        const double sum = sums.at(sample.slot);
        json.begin_object().field("x", sample.time.value());
        json.key("y").json(std::isfinite(sum) ? fmt::format("{:.7g}", sum) : "null").end_object();
    }
    json.end_array();
}

}  // namespace moldau::console
