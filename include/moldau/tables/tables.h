#pragma once
// Copies topics into Apache Iceberg tables, and lets retention wait for them (ADR 0024). Each broker has one, also
// without a catalog. Owned by app or by the simulator; on the first shard.

#include <functional>
#include <memory>
#include <string>

#include <moldau/lake/catalog.h>
#include <moldau/lake/surroundings.h>
#include <moldau/node/node.h>
#include <moldau/registry/registry.h>
#include <moldau/runtime/workers.h>

namespace moldau::tables {

/// All that it refers to must outlive the stop.
struct Options {
    lake::Catalog* catalog = nullptr;  ///< null if this broker has none
    lake::Surroundings surroundings;
    runtime::Workers* workers = nullptr;  ///< convert the records and wait for the catalog
    std::size_t max_rounds = 1;           ///< at once
    /// Returns the thread that reads the topics. Called at most once, when this broker first writes a table.
    std::function<runtime::Shard&()> start_thread;
    runtime::Transport& transport;
    registry::Brokers brokers;
};

class Tables {
 public:
    virtual ~Tables() = default;

    /// Abandons the rounds in progress.
    virtual runtime::Task<void> stop() = 0;
    /// Returns its part of /metrics.
    virtual std::string metrics() const = 0;
};

/// Requires: on `shard`, and the broker serves clients.
std::unique_ptr<Tables> start_tables(runtime::Shard& shard, node::Node& node, Options options);

}  // namespace moldau::tables
