#include "spreading.h"

#include <algorithm>
#include <cstdint>

#include <moldau/base/assert.h>

namespace moldau::net {
namespace {

/// Above it requests begin to queue.
constexpr double high_load = 0.8;
/// A move between shards whose loads differ by less would not pay for the hops that it adds.
constexpr double least_difference = 0.25;
/// Far enough below the high load, so that a shard is not given up and needed again in turn.
constexpr double low_load = 0.5;

std::size_t least_busy(std::span<const ShardLoad> loads) {
    return static_cast<std::size_t>(std::ranges::min_element(loads, {}, &ShardLoad::busy) - loads.begin());
}

}  // namespace

std::vector<MoveOrder> Spreading::plan(std::span<const ShardLoad> loads) {
    MOLDAU_ASSERT(loads.size() == used_);
    std::vector<ShardLoad> expected(loads.begin(), loads.end());
    std::vector<MoveOrder> orders(used_);
    relieve(expected, orders);
    const bool has_moves = std::ranges::any_of(orders, [](const MoveOrder& order) { return order.count > 0; });
    if (has_moves) {
        calm_ = 0;
    } else {
        gather(loads, orders);
    }
    return orders;
}

void Spreading::relieve(std::vector<ShardLoad>& loads, std::vector<MoveOrder>& orders) {
    const std::vector<ShardLoad> measured = loads;
    for (std::size_t from = 0; from < measured.size(); ++from) {
        const ShardLoad load = measured[from];
        // The only connection of a spare shard would just fill the next one.
        const std::size_t least_connections = from < partition_shards_ ? 1 : 2;
        if (load.busy < high_load || load.active_connections < least_connections) continue;
        std::size_t to = least_busy(loads);
        if (loads[to].busy > low_load && used_ < all_shards_) {
            to = used_++;
            loads.emplace_back();
            orders.emplace_back();
        }
        const double difference = load.busy - loads[to].busy;
        if (difference < least_difference) continue;
        const double count = static_cast<double>(load.active_connections) * difference / (2 * load.busy);
        orders[from] = {.to = to, .count = std::max<std::size_t>(static_cast<std::size_t>(count), 1)};
        loads[to].busy += difference / 2;
    }
}

void Spreading::gather(std::span<const ShardLoad> loads, std::vector<MoveOrder>& orders) {
    if (used_ == partition_shards_) return;
    const std::size_t to = least_busy(loads.first(used_ - 1));
    calm_ = loads[to].busy + loads.back().busy < low_load ? calm_ + 1 : 0;
    if (calm_ < calm_rounds) return;
    // The next one may follow in the next round.
    calm_ = used_ - 1 > partition_shards_ ? calm_rounds - 1 : 0;
    orders[--used_] = {.to = to, .count = SIZE_MAX};
}

}  // namespace moldau::net
