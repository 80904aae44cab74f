#include "client_metrics.h"

#include <memory>

#include <moldau/runtime/milliseconds.h>

namespace moldau::monitor {

void add_client_metrics(Page& page, telemetry::SeriesTable& series, runtime::TimePoint now) {
    using metrics::Type;
    const auto now_ms = runtime::to_ms(now);
    std::size_t count = 0;
    for (telemetry::Family& each : series.read(now_ms)) {
        const auto family = std::make_shared<telemetry::Family>(std::move(each));
        count += family->samples.size();
        page.add(family->name, family->is_counter ? Type::counter : Type::gauge, "Pushed by clients.",
                 family->samples.size(), [family](std::string& out, std::size_t at) {
                     metrics::write_sample(out, family->name, family->samples[at].first, family->samples[at].second);
                 });
    }
    const telemetry::TelemetryCounters& counters = series.counters();
    page.add("moldau_telemetry_series", Type::gauge, "Series that clients have pushed.", count);
    page.add("moldau_telemetry_pushes_total", Type::counter, "Pushes of client metrics.", counters.pushes);
    page.add("moldau_telemetry_rejected_pushes_total", Type::counter, "Pushes that got an error.",
             counters.rejected_pushes);
    page.add("moldau_telemetry_dropped_points_total", Type::counter, "Pushed values that exceeded a limit.",
             counters.dropped_points);
}

}  // namespace moldau::monitor
