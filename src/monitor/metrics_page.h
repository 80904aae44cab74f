#pragma once
// Collects what /metrics shows.

#include <moldau/monitor/monitor.h>
#include <moldau/node/node.h>
#include <moldau/runtime/world.h>

#include "kafka/recent_growth.h"
#include "lag_metrics.h"
#include "page.h"
#include "traffic_totals.h"

namespace moldau::monitor {

/// The state that scrapes share.
struct ScrapeHistory {
    TrafficTotals traffic;
    SnapshotHistory snapshots;
    LagHistory lags;
    bool has_advised_on_detail = false;
};

/// `control`: the control thread. Requires: on the first shard. Waits for the other shards, the I/O pool and other
/// brokers.
runtime::Task<Page> make_metrics_page(const runtime::World& world, runtime::Shard& control, node::Node& node,
                                      Phase phase, Timestamp started_at, ScrapeHistory& history);

}  // namespace moldau::monitor
