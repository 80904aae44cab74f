#pragma once
// Measures the loads of a server's shards, and gives them the orders of `Spreading`. Runs on the first shard.

#include <memory>
#include <vector>

#include "shard_connections.h"
#include "spreading.h"

namespace moldau::net {

class Spreader {
 public:
    Spreader(std::vector<std::shared_ptr<ShardConnections>> shards, std::size_t spare_shards);

    /// Until stop(). The first argument keeps this alive.
    runtime::Task<void> run(std::shared_ptr<void> owner, runtime::Gate::Hold hold);
    void stop();

 private:
    runtime::Shard& home() const { return shards_.front()->shard; }
    void send(const std::vector<MoveOrder>& orders);

    const std::vector<std::shared_ptr<ShardConnections>> shards_;
    const std::size_t partition_shards_;
    Spreading spreading_;
    std::vector<MoveOrder> sent_;  // the last one of each shard
    runtime::Signal stopped_;
    bool is_stopped_ = false;
};

}  // namespace moldau::net
