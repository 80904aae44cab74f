#pragma once
// Copies topics into Apache Iceberg tables, and lets retention wait for them (ADR 0024). Each broker has one, also
// without a catalog. Owned by the broker; on the first shard.

#include <functional>
#include <memory>

#include <moldau/api/api_service.h>
#include <moldau/background/service.h>
#include <moldau/lake/catalog.h>
#include <moldau/lake/surroundings.h>
#include <moldau/node/node.h>
#include <moldau/runtime/workers.h>

namespace moldau::tables {

/// So many rounds may wait for a catalog or storage without counting among Options::max_rounds.
inline constexpr unsigned max_hanging_rounds = 3;

/// All that it refers to must outlive the stop.
struct Options {
    lake::Catalog* catalog = nullptr;  ///< null if this broker has none
    lake::Surroundings surroundings;
    runtime::Workers* workers = nullptr;  ///< convert the records and wait for the catalog; one for each round
    std::size_t max_rounds = 1;           ///< at once
    /// Returns the thread that reads the topics. Called at most once, when this broker first writes a table.
    std::function<runtime::Shard&()> start_thread;
};

/// It guards the tables against the requests of `apis`. Its stop abandons the rounds in progress.
std::unique_ptr<background::Service> make_tables(runtime::Shard& shard, node::Node& node, api::ApiServices& apis,
                                                 Options options);

}  // namespace moldau::tables
