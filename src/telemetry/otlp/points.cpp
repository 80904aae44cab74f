#include <cmath>
#include <map>
#include <optional>

#include <fmt/format.h>

#include <moldau/metrics/text_format.h>
#include <moldau/telemetry/points.h>

#include "pushed_metrics.pb.h"

namespace moldau::telemetry {
namespace {

constexpr int delta_temporality = 1;

/// Replaces all but letters and digits by underscores.
std::string identifier_of(std::string_view text) {
    std::string identifier(text);
    for (char& c : identifier)
        if ((c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (c < '0' || c > '9')) c = '_';
    return identifier;
}

/// In Prometheus the names of counters end with _total, and no others do.
std::string series_name(std::string_view metric, PointKind kind) {
    constexpr std::string_view common_prefix = "org.apache.kafka.";
    if (metric.starts_with(common_prefix)) metric.remove_prefix(common_prefix.size());
    std::string name = "moldau_client_" + identifier_of(metric);
    const bool is_total = name.ends_with("_total");
    if (is_total != (kind == PointKind::counter_delta)) name += is_total ? "_value" : "_total";
    return name;
}

std::string value_text(const otlp::AttributeValue& value) {
    if (value.has_number()) return std::to_string(value.number());
    if (value.has_flag()) return value.flag() ? "true" : "false";
    return value.text();
}

/// Returns nullopt if the point's attributes exceed a limit.
std::optional<std::string> labels_of(const otlp::Number& point, std::string labels) {
    if (static_cast<std::size_t>(point.attributes_size()) > max_labels) return std::nullopt;
    std::map<std::string, std::string> sorted;
    for (const otlp::Attribute& attribute : point.attributes()) {
        std::string value = value_text(attribute.value());
        if (attribute.key().size() > max_text_bytes || value.size() > max_text_bytes) return std::nullopt;
        const std::string key = identifier_of(attribute.key());
        // Instance ids would give each restart new series. Prometheus reserves other beginnings than letters.
        const bool is_taken = key == "client_id" || key == "software" || key == "client_instance_id";
        if (!is_taken && !key.empty() && key.front() >= 'A' && key.front() != '_' && !value.empty())
            sorted.emplace(key, std::move(value));
    }
    for (const auto& [key, value] : sorted) labels += "," + metrics::label(key, value);
    return labels;
}

PointKind kind_of(const otlp::Metric& metric) {
    // A cumulative sum is a gauge, because several instances of a client share its series.
    if (!metric.has_sum() || metric.sum().temporality() != delta_temporality) return PointKind::gauge;
    return metric.sum().is_monotonic() ? PointKind::counter_delta : PointKind::gauge_delta;
}

void add_points(const otlp::Metric& metric, const std::string& client_labels, Points& result) {
    const PointKind kind = kind_of(metric);
    for (const otlp::Number& point : (metric.has_sum() ? metric.sum() : metric.gauge()).points()) {
        const double value = point.has_as_int() ? static_cast<double>(point.as_int()) : point.as_double();
        // Java reports NaN for an average without samples.
        if (!std::isfinite(value) || (kind == PointKind::counter_delta && value < 0)) continue;
        const bool fits = metric.name().size() <= max_text_bytes && result.points.size() < max_series_per_client_id;
        if (auto labels = fits ? labels_of(point, client_labels) : std::nullopt) {
            result.points.push_back({series_name(metric.name(), kind), std::move(*labels), kind, value});
        } else {
            ++result.dropped;
        }
    }
}

}  // namespace

Result<Points> decode_points(protocol::Codec codec, ByteView payload, std::size_t max_bytes, const Client& client,
                             const Subscription& subscription) {
    protocol::Decompressor decompressor;
    MOLDAU_TRY(bytes, decompressor.decompress(codec, payload, max_bytes));
    otlp::MetricsData data;
    if (!data.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
        return fail(Errc::invalid, "they are not OpenTelemetry's MetricsData");
    const std::string client_labels = metrics::label("client_id", client.id.substr(0, max_text_bytes)) + "," +
                                      metrics::label("software", client.software_name.substr(0, max_text_bytes));
    Points result;
    for (const otlp::ResourceMetrics& resource : data.resources())
        for (const otlp::ScopeMetrics& scope : resource.scopes())
            for (const otlp::Metric& metric : scope.metrics())
                if (subscription.wants(metric.name())) add_points(metric, client_labels, result);
    return result;
}

}  // namespace moldau::telemetry
