#pragma once
// Chooses the number of shards, and finds out when it is too low.

#include <optional>
#include <span>
#include <string>

#include <moldau/runtime/shard.h>

namespace moldau::app {

/// The default is below the number of processors, because each further shard adds hops, fetches and syncs.
/// `setting`: moldau.shards.
unsigned shard_count(std::optional<unsigned> setting, unsigned processors);
/// Returns the number of further shards, which only take connections under load. An explicit setting has none.
unsigned spare_shard_count(std::optional<unsigned> setting, unsigned processors);

/// Returns a warning if more shards would help. `loads`: the part of the time for which each partition shard was busy.
std::optional<std::string> advise_on_shards(std::span<const double> loads, unsigned processors,
                                            std::span<const double> spare_loads = {});

/// Checks the loads once a minute, and logs the advice at most once an hour. Runs on the first shard until that ends.
runtime::Task<void> watch_shard_loads(std::span<runtime::Shard* const> shards, std::size_t spare_shards,
                                      unsigned processors);

}  // namespace moldau::app
