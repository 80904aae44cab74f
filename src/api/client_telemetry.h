#pragma once
// The metrics that clients push to this broker (KIP-714). Owned by ApiServices; used on the first shard alone.

#include <cstdint>
#include <vector>

#include <moldau/runtime/async.h>
#include <moldau/telemetry/instances.h>
#include <moldau/telemetry/series.h>

#include "rare_notice.h"
#include "registry.h"

namespace moldau::api {

struct ClientTelemetry {
    ClientTelemetry(runtime::Shard& first_shard, std::int32_t max_bytes)
        : shard(first_shard), max_push_bytes(max_bytes), decoded(first_shard) {}

    runtime::Shard& shard;
    const std::int32_t max_push_bytes;
    telemetry::Instances instances;
    telemetry::SeriesTable series;
    /// One push is decoded at a time, which bounds their memory and leaves the I/O pool to the logs.
    bool is_decoding = false;
    runtime::Signal decoded;
    RareNotice undecodable_push;
    RareNotice dropped_points;
};

/// As in Apache Kafka they are served only if the metrics go somewhere: here to moldau.http.listener.
std::vector<ServedApi> telemetry_apis();
/// Returns whether the API is one of them, and the broker has no `telemetry`.
bool is_disabled_telemetry_api(const ClientTelemetry* telemetry, std::int16_t api_key);

}  // namespace moldau::api
