#pragma once
// Decides which shards give connections to which, so that a node uses its spare shards only under load (ADR 0026).
// Pure. Owned by the server, on the first shard.

#include <cstddef>
#include <span>
#include <vector>

namespace moldau::net {

/// Of a shard in the last round.
struct ShardLoad {
    double busy = 0;                     ///< share of the time
    std::size_t active_connections = 0;  ///< that have sent something, and may move
};

/// The next `count` connections that send something go to the shard `to`.
struct MoveOrder {
    std::size_t to = 0;
    std::size_t count = 0;
    friend bool operator==(const MoveOrder&, const MoveOrder&) = default;
};

class Spreading {
 public:
    /// A spare shard is given up after so many rounds in which another shard could have done its work too.
    static constexpr unsigned calm_rounds = 25;

    Spreading(std::size_t partition_shards, std::size_t spare_shards)
        : partition_shards_(partition_shards), all_shards_(partition_shards + spare_shards), used_(partition_shards) {}

    /// The first so many shards are in use.
    std::size_t used_shards() const { return used_; }
    /// Takes the loads of the shards in use. Returns an order for each, and for each one that this call takes into use.
    /// An order replaces the shard's last one. That of a shard which is given up stands until it is used again.
    std::vector<MoveOrder> plan(std::span<const ShardLoad> loads);

 private:
    void relieve(std::vector<ShardLoad>& loads, std::vector<MoveOrder>& orders);
    void gather(std::span<const ShardLoad> loads, std::vector<MoveOrder>& orders);

    const std::size_t partition_shards_;
    const std::size_t all_shards_;
    std::size_t used_;
    unsigned calm_ = 0;  // rounds in a row
};

}  // namespace moldau::net
