#pragma once
// Judges whether a cluster is balanced. It does not ask the planner, because a planner also returns no move when it
// cannot reach its goal. Pure.
//
// A cluster is balanced if all of these hold:
//   - No replica is on a lost broker.
//   - No disk is fuller than the limit.
//   - No partition has two replicas in one rack and none in another. This needs a rack for each running broker.
//   - No broker could give a replica to one with clearly fewer, without taking the partition to fewer racks.
//   - No broker could pass a leadership to one with clearly fewer, directly or by way of others.
// Lack of room excuses nothing.

#include <optional>
#include <set>
#include <string>

#include <moldau/client/admin/disk_layout.h>

namespace moldau::balance {

struct Imbalance {
    std::string reason;
    bool is_blocked = true;  ///< false: a move will be possible once its partition has rested
};

struct Limits {
    std::int64_t disk_percent = 100;    ///< above which a disk needs relief
    std::int64_t target_percent = 100;  ///< up to which the layout counts room
};

/// Returns true if the numbers of two brokers differ by at most 1, or by 10 % of the mean `sum / brokers`.
bool is_tolerated_gap(std::int64_t gap, std::int64_t sum, std::int64_t brokers);

/// Returns the number of racks that have one of these brokers. Requires: the layout has them.
std::size_t count_racks(const client::Layout& layout, const client::BrokerIds& brokers);

/// Returns true if a partition could be in more racks. Requires: the layout has the brokers of all replicas.
bool has_crowded_racks(const client::Layout& layout);

/// Returns the first criterion that does not hold, with its obstacle. Requires: the layout has the brokers of all
/// replicas, except for lost ones.
std::optional<Imbalance> find_imbalance(const client::Layout& layout, const client::Disks& disks,
                                        const std::set<NodeId>& lost, const client::TopicPartitionSet& resting,
                                        const Limits& limits);

}  // namespace moldau::balance
