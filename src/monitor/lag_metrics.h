#pragma once
// The lag in time of the groups that this node coordinates, and its causes.

#include <map>
#include <memory>
#include <set>
#include <string>

#include <moldau/node/node.h>

#include "group_metrics.h"

namespace moldau::monitor {

struct InspectedGroup {
    runtime::TimePoint due_at{};  ///< of the next inspection, if a scrape has no time for all
    std::optional<std::int64_t> lag_ms{};
    std::int64_t uncommitted_records = 0;
    std::set<std::string> causes{};
};

/// The last results for the groups that are behind. A scrape replaces it, because a page may still be using it.
using LagHistory = std::shared_ptr<const std::map<std::string, InspectedGroup>>;

/// Inspects 20,000 offsets at most, because each is a read from a disk. The other groups keep their last results.
/// Requires: on `home`.
runtime::Task<void> add_lag_metrics(Page& page, node::Node& node, runtime::Shard& home,
                                    std::shared_ptr<const GroupNumbers> numbers, LagHistory& history);

}  // namespace moldau::monitor
