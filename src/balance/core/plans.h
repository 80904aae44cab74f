#pragma once
// The plans of the balancer, one function for each reason. Pure.

#include <set>
#include <string>

#include <moldau/client/admin/disk_layout.h>
#include <moldau/metadata/image.h>

namespace moldau::balance {

enum class Cause : std::uint8_t { lost_broker, full_disk, racks, replicas, leaders, traffic };

struct Plan {
    Cause cause = Cause::replicas;
    std::string reason{};  ///< without moves: an obstacle, if there is one
    client::Moves moves{};
    std::vector<client::DiskMove> disk_moves{};

    bool is_empty() const { return moves.empty() && disk_moves.empty(); }
};

/// A disk is relieved until it is that many percent below the limit, and filled no further than twice as many. The gap
/// keeps replicas from returning.
inline constexpr std::int64_t disk_margin_percent = 5;

/// Returns the bytes that fit until the disk is that full; negative if it is fuller.
std::int64_t room_up_to(const client::Disk& disk, std::int64_t percent);

/// Returns null if the partition does not exist.
const metadata::Partition* find_partition(const metadata::Image& image, const client::TopicPartition& name);

/// A broker chooses the disk for a new replica itself, so only the room of its fullest disk is certain.
enum class Room : std::uint8_t { of_fullest_disk, of_all_disks };

/// Brokers have room until their disks are `percent` full. A partition with a replica on a cordoned broker counts as
/// one without a leader, because no move may name it. Requires: no partition is moving.
client::Layout layout_of(const metadata::Image& image, const client::Disks& disks, std::int64_t percent, Room room);

/// Skips partitions that have no leader, or more replicas than there are brokers.
Plan replace_lost(client::Layout layout, const std::set<NodeId>& lost);

/// Prefers another disk of the same broker, unless that is fenced. Leaves `pinned` alone. Requires: the layout has the
/// brokers of all replicas.
Plan relieve_disks(client::Layout layout, client::Disks disks, std::int64_t percent,
                   const client::TopicPartitionSet& pinned);

/// Both plan only if the numbers differ by more than 10 % of their mean, and the plan improves that. The first also
/// plans if it can take a partition to more racks.
Plan even_replicas(client::Layout layout, const client::TopicPartitionSet& pinned);
Plan even_leaders(const client::Layout& layout);

}  // namespace moldau::balance
