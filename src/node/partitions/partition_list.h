#pragma once
// Lists of open partitions, and calls on their shards.

#include <chrono>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include <moldau/node/view.h>
#include <moldau/runtime/world.h>

namespace moldau::node {

using Partitions = std::vector<std::shared_ptr<replication::Partition>>;

inline constexpr runtime::Chore following_metadata{"following the metadata", std::chrono::microseconds(2)};

inline Partitions partitions_in(const PartitionTable& table) {
    Partitions all;
    all.reserve(table.size());
    for (const auto& [key, partition] : table) all.push_back(partition);
    return all;
}

/// Returns one list for each shard of `world`.
inline std::vector<Partitions> group_by_shard(const runtime::World& world, Partitions partitions) {
    std::vector<Partitions> grouped(world.shards.size());
    for (auto& partition : partitions) grouped[partition->shard().index()].push_back(std::move(partition));
    return grouped;
}

/// Calls `f` with the partition, on its shard, and completes on `home`.
template <class F>
auto on_shard(runtime::Shard& home, replication::Partition& partition, F f)
    -> runtime::Task<std::invoke_result_t<F&, replication::Partition&>> {
    return runtime::call_on(home, partition.shard(), [&partition, f]() mutable { return f(partition); });
}

}  // namespace moldau::node
