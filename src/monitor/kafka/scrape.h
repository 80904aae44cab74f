#pragma once
// The numbers of one scrape, from which the series with Kafka's names are written. Immutable once it is filled.

#include <memory>
#include <optional>
#include <vector>

#include <moldau/monitor/monitor.h>
#include <moldau/node/brokers.h>
#include <moldau/posix/process_usage.h>

#include "../cluster_metrics.h"
#include "../group_metrics.h"
#include "../partition_metrics.h"
#include "recent_growth.h"

namespace moldau::monitor {

struct Scrape {
    NodeId self;
    bool is_broker = false;
    bool is_controller = false;
    Phase phase = Phase::starting;
    bool is_ready = false;
    posix::ProcessUsage process;
    std::size_t offline_directories = 0;
    std::vector<node::ToldNode> brokers;  ///< those that are not fenced, in order of id
    std::optional<QuorumNumbers> quorum;
    std::shared_ptr<const PartitionNumbers> partitions;
    std::shared_ptr<const GroupNumbers> groups;
    RecentGrowth recent;
    std::size_t partition_shards = SIZE_MAX;

    const metrics::Snapshot& counted() const { return *recent.to.counted; }
    const metadata::Image& image() const { return *partitions->image; }
};

}  // namespace moldau::monitor
