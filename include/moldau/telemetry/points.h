#pragma once
// Decodes the metrics that a client has pushed, and gives them names and labels that Prometheus accepts. Pure.

#include <cstdint>
#include <string>
#include <vector>

#include <moldau/base/bytes.h>
#include <moldau/base/result.h>
#include <moldau/protocol/compression.h>
#include <moldau/telemetry/subscriptions.h>

namespace moldau::telemetry {

inline constexpr std::size_t max_series = 10'000;
inline constexpr std::size_t max_series_per_client_id = 1'000;
inline constexpr std::size_t max_labels = 8;        ///< of a point, beside those of its client
inline constexpr std::size_t max_text_bytes = 128;  ///< of a name or a label's value

enum class PointKind : std::uint8_t {
    gauge,          ///< replaces the value
    gauge_delta,    ///< is added to it
    counter_delta,  ///< the same, and never negative
};

struct Point {
    std::string name;    ///< begins with moldau_client_
    std::string labels;  ///< in Prometheus' text format
    PointKind kind = PointKind::gauge;
    double value = 0;
};

struct Points {
    std::vector<Point> points{};
    std::uint64_t dropped = 0;  ///< for exceeding a limit
};

/// Decodes OTLP's MetricsData, and returns the gauges and sums that `subscription` wants.
/// Errors: the payload is damaged, or has more than `max_bytes` once it is decompressed.
Result<Points> decode_points(protocol::Codec codec, ByteView payload, std::size_t max_bytes, const Client& client,
                             const Subscription& subscription);

}  // namespace moldau::telemetry
