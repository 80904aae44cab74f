#pragma once
// The kinds of metrics that a shard keeps: plain numbers that only this shard changes. A scrape copies the numbers of
// each shard on that shard and adds them up elsewhere.

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace moldau::metrics {

enum class Type : std::uint8_t { counter, gauge, histogram };

/// Whether a scrape adds up the shards or tells them apart with a label.
enum class Scope : std::uint8_t { node, shard };

/// The series of a metric by key: one number each, or the counts of a histogram's buckets followed by its sum.
/// What a key stands for is the metric's to say (Description::labels).
using Series = std::map<std::uint32_t, std::vector<std::uint64_t>>;

struct Description {
    std::string_view name;
    std::string_view help;
    Type type = Type::counter;
    /// The label pairs of a key, such as `api="Fetch"`.
    std::string (*labels)(std::uint32_t key) = nullptr;
    bool is_duration = false;  ///< kept in nanoseconds, told in seconds
};

class Metric;

/// The metrics of one shard in the order of their declaration.
class MetricList {
 public:
    MetricList() = default;
    MetricList(const MetricList&) = delete;
    MetricList& operator=(const MetricList&) = delete;

    const std::vector<const Metric*>& all() const { return all_; }

 private:
    friend class Metric;
    std::vector<const Metric*> all_;
};

class Metric {
 public:
    Metric(const Metric&) = delete;
    Metric& operator=(const Metric&) = delete;

    const Description& description() const { return description_; }
    /// Adds the numbers of this shard to `sum`. Requires: on the shard.
    virtual void add_to(Series& sum, unsigned shard) const = 0;

 protected:
    Metric(MetricList& list, const Description& description) : description_(description) { list.all_.push_back(this); }
    ~Metric() = default;

 private:
    Description description_;
};

/// One number.
class Number : public Metric {
 public:
    void add_to(Series& sum, unsigned shard) const override;

 protected:
    Number(MetricList& list, std::string_view name, std::string_view help, Type type, Scope scope, bool is_duration);
    ~Number() = default;

    std::uint64_t value_ = 0;

 private:
    const Scope scope_;
};

class Counter final : public Number {
 public:
    Counter(MetricList& list, std::string_view name, std::string_view help, Scope scope = Scope::node)
        : Number(list, name, help, Type::counter, scope, false) {}
    void add(std::uint64_t count = 1) { value_ += count; }
};

/// Time spent, in seconds.
class TimeCounter final : public Number {
 public:
    TimeCounter(MetricList& list, std::string_view name, std::string_view help, Scope scope = Scope::node)
        : Number(list, name, help, Type::counter, scope, true) {}
    void add(std::chrono::nanoseconds time) { value_ += static_cast<std::uint64_t>(time.count()); }
    std::chrono::nanoseconds total() const { return std::chrono::nanoseconds(value_); }
};

/// How many there are now. May be raised on one shard and lowered on another: only the sum counts then.
class Gauge final : public Number {
 public:
    Gauge(MetricList& list, std::string_view name, std::string_view help, Scope scope = Scope::node)
        : Number(list, name, help, Type::gauge, scope, false) {}
    void raise() { ++value_; }
    void lower() { --value_; }
};

/// The longest duration of the last one to two minutes, for each shard.
class RecentPeak final : public Number {
 public:
    RecentPeak(MetricList& list, std::string_view name, std::string_view help)
        : Number(list, name, help, Type::gauge, Scope::shard, true) {}
    /// `now`: on a monotonic clock.
    void record(std::chrono::nanoseconds duration, std::chrono::nanoseconds now) {
        if (now >= period_end_) {
            value_ = std::exchange(of_period_, 0);
            period_end_ = now + std::chrono::minutes(1);
        }
        of_period_ = std::max(of_period_, static_cast<std::uint64_t>(duration.count()));
        value_ = std::max(value_, of_period_);
    }

 private:
    std::uint64_t of_period_ = 0;
    std::chrono::nanoseconds period_end_{};
};

/// Counts durations by size.
struct DurationBuckets {
    /// Inclusive upper bounds, in nanoseconds; a last bucket has no bound.
    static constexpr std::array<std::int64_t, 16> bounds_ns = {
        100'000,    250'000,     500'000,     1'000'000,   2'500'000,     5'000'000,     10'000'000,    25'000'000,
        50'000'000, 100'000'000, 250'000'000, 500'000'000, 1'000'000'000, 2'500'000'000, 5'000'000'000, 10'000'000'000};

    void record(std::chrono::nanoseconds duration) {
        std::size_t bucket = 0;
        while (bucket < bounds_ns.size() && duration.count() > bounds_ns[bucket]) ++bucket;
        ++counts[bucket];
        sum_ns += static_cast<std::uint64_t>(duration.count());
    }
    bool is_empty() const;
    void add_to(std::vector<std::uint64_t>& numbers) const;

    std::array<std::uint64_t, bounds_ns.size() + 1> counts{};
    std::uint64_t sum_ns = 0;
};

class Histogram final : public Metric {
 public:
    Histogram(MetricList& list, std::string_view name, std::string_view help);
    void record(std::chrono::nanoseconds duration) { buckets_.record(duration); }
    void add_to(Series& sum, unsigned shard) const override;

 private:
    DurationBuckets buckets_;
};

/// A histogram for each API of Kafka's protocol. APIs that nobody has called have no series.
class HistogramByApi final : public Metric {
 public:
    HistogramByApi(MetricList& list, std::string_view name, std::string_view help);
    void record(std::int16_t api_key, std::chrono::nanoseconds duration) {
        const auto index = static_cast<std::uint16_t>(api_key);
        const std::size_t own = index - first_own_api;
        by_api_[index < max_apis ? index : max_apis + (own < max_own_apis ? 1 + own : 0)].record(duration);
    }
    void add_to(Series& sum, unsigned shard) const override;

 private:
    static constexpr std::size_t max_apis = 96;
    static constexpr std::size_t first_own_api = 20'000;
    static constexpr std::size_t max_own_apis = 10;
    std::array<DurationBuckets, max_apis + 1 + max_own_apis> by_api_{};  ///< Kafka's, unknown keys, Moldau's own
};

/// A counter for each API and error code that has occurred.
class ErrorCounter final : public Metric {
 public:
    ErrorCounter(MetricList& list, std::string_view name, std::string_view help);
    void add(std::int16_t api_key, std::int16_t error_code) { ++counts_[{api_key, error_code}]; }
    void add_to(Series& sum, unsigned shard) const override;

 private:
    std::map<std::pair<std::int16_t, std::int16_t>, std::uint64_t> counts_;
};

}  // namespace moldau::metrics
