#include "page.h"

#include <algorithm>

namespace moldau::monitor {

namespace {
constexpr std::size_t samples_a_step = 100;
}  // namespace

void Page::add(std::string_view name, metrics::Type type, std::string_view help, std::size_t count, WriteSample write) {
    if (count > 0) metrics_.push_back({name, type, help, count, std::move(write)});
}

void Page::add_labeled(std::string_view name, std::string_view help, std::string_view key, Labeled samples) {
    const std::size_t count = samples.size();
    add(name, metrics::Type::gauge, help, count,
        [name, key, samples = std::move(samples)](std::string& out, std::size_t at) {
            metrics::write_sample(out, name, metrics::label(key, samples[at].first), samples[at].second);
        });
}

void Page::add_text(std::function<void(std::string& out)> write) {
    metrics_.push_back({.name = {},
                        .type = {},
                        .help = {},
                        .count = 1,
                        .write = [write = std::move(write)](std::string& out, std::size_t /*index*/) { write(out); },
                        .has_header = false});
}

bool Page::write_some(std::string& out) {
    for (std::size_t written = 0; metric_ < metrics_.size() && written < samples_a_step; ++written) {
        Metric& metric = metrics_[metric_];
        if (sample_ == 0 && metric.has_header) metrics::write_header(out, metric.name, metric.type, metric.help);
        metric.write(out, sample_);
        if (++sample_ < metric.count) continue;
        sample_ = 0;
        ++metric_;
    }
    return metric_ < metrics_.size();
}

}  // namespace moldau::monitor
