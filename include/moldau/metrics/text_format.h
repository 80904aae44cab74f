#pragma once
// Prometheus' text format, version 0.0.4. Pure.

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

#include <fmt/format.h>

#include <moldau/metrics/metric.h>

namespace moldau::metrics {

inline constexpr std::string_view text_format_type = "text/plain; version=0.0.4; charset=utf-8";

/// `name="value"`. The value is escaped; bytes that are not UTF-8 are replaced, because Prometheus would refuse the
/// whole scrape.
std::string label(std::string_view name, std::string_view value);

/// The lines that come before a metric's samples.
void write_header(std::string& out, std::string_view name, Type type, std::string_view help);

/// One line. `labels`: pairs with commas between them; may be empty.
void write_sample(std::string& out, std::string_view name, std::string_view labels, std::int64_t value);
void write_sample(std::string& out, std::string_view name, std::string_view labels, std::uint64_t value);
void write_sample(std::string& out, std::string_view name, std::string_view labels, double value);

template <std::integral Value>
void write_sample(std::string& out, std::string_view name, std::string_view labels, Value value) {
    using Wide = std::conditional_t<std::is_signed_v<Value>, std::int64_t, std::uint64_t>;
    write_sample(out, name, labels, static_cast<Wide>(value));
}

/// Header and samples of a metric that shards count.
void write_metric(std::string& out, const Description& metric, const Series& series);

}  // namespace moldau::metrics
