#include <algorithm>

#include <moldau/metrics/metric.h>
#include <moldau/metrics/snapshot.h>
#include <moldau/metrics/text_format.h>
#include <moldau/protocol/api_table.h>
#include <moldau/protocol/error_code.h>

namespace moldau::metrics {
namespace {

void add_number(Series& sum, std::uint32_t key, std::uint64_t value) {
    std::vector<std::uint64_t>& numbers = sum[key];
    numbers.resize(1);
    numbers[0] += value;
}

std::string shard_label(std::uint32_t shard) {
    if (shard == control_shard) return "shard=\"control\"";
    return fmt::format("shard=\"{}\"", shard);
}

/// All keys that Kafka does not have count as one, so that clients cannot make up series.
constexpr std::uint16_t unknown_api = 0xffff;

std::uint16_t index_of_api(std::size_t api_key) {
    const auto key = static_cast<std::int16_t>(api_key);
    return protocol::find_api(key) == nullptr ? unknown_api : static_cast<std::uint16_t>(key);
}

std::string api_label(std::uint32_t index) {
    const protocol::ApiInfo* api = protocol::find_api(static_cast<std::int16_t>(index));
    return label("api", api == nullptr ? "unknown" : api->name);
}

std::string error_label(std::uint32_t key) {
    const auto code = static_cast<protocol::ErrorCode>(static_cast<std::int16_t>(key & 0xffff));
    return api_label(key >> 16) + "," + label("error", protocol::name_of(code));
}

}  // namespace

Number::Number(MetricList& list, std::string_view name, std::string_view help, Type type, Scope scope, bool is_duration)
    : Metric(list, {.name = name,
                    .help = help,
                    .type = type,
                    .labels = scope == Scope::shard ? shard_label : nullptr,
                    .is_duration = is_duration}),
      scope_(scope) {}

void Number::add_to(Series& sum, unsigned shard) const {
    add_number(sum, scope_ == Scope::shard ? shard : 0, value_);
}

bool DurationBuckets::is_empty() const {
    return std::ranges::all_of(counts, [](std::uint64_t count) { return count == 0; });
}

void DurationBuckets::add_to(std::vector<std::uint64_t>& numbers) const {
    numbers.resize(counts.size() + 1);
    for (std::size_t i = 0; i < counts.size(); ++i) numbers[i] += counts[i];
    numbers.back() += sum_ns;
}

Histogram::Histogram(MetricList& list, std::string_view name, std::string_view help)
    : Metric(list, {.name = name, .help = help, .type = Type::histogram, .is_duration = true}) {}

void Histogram::add_to(Series& sum, unsigned /*shard*/) const {
    buckets_.add_to(sum[0]);
}

HistogramByApi::HistogramByApi(MetricList& list, std::string_view name, std::string_view help)
    : Metric(list, {.name = name, .help = help, .type = Type::histogram, .labels = api_label, .is_duration = true}) {}

void HistogramByApi::add_to(Series& sum, unsigned /*shard*/) const {
    for (std::size_t i = 0; i < by_api_.size(); ++i)
        if (!by_api_[i].is_empty())
            by_api_[i].add_to(sum[index_of_api(i > max_apis ? first_own_api + i - max_apis - 1 : i)]);
}

ErrorCounter::ErrorCounter(MetricList& list, std::string_view name, std::string_view help)
    : Metric(list, {.name = name, .help = help, .type = Type::counter, .labels = error_label}) {}

void ErrorCounter::add_to(Series& sum, unsigned /*shard*/) const {
    for (const auto& [api_and_error, count] : counts_) {
        const auto [api_key, error_code] = api_and_error;
        const std::uint32_t index = index_of_api(static_cast<std::uint16_t>(api_key));
        add_number(sum, index << 16 | static_cast<std::uint16_t>(error_code), count);
    }
}

}  // namespace moldau::metrics
