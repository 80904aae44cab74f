#pragma once
// The metrics that clients have pushed.

#include <moldau/runtime/time.h>
#include <moldau/telemetry/series.h>

#include "page.h"

namespace moldau::monitor {

void add_client_metrics(Page& page, telemetry::SeriesTable& series, runtime::TimePoint now);

}  // namespace moldau::monitor
