#pragma once
// Groups that this node coordinates, at the time of a scrape: members, states, committed offsets and lag.

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/coordinator/group_machine.h>
#include <moldau/node/groups.h>
#include <moldau/runtime/async.h>

#include "leader_offsets.h"
#include "page.h"
#include "partition_metrics.h"

namespace moldau::monitor {

/// Reads some groups a turn of their shards. Requires: on `home`; `view` outlives the call.
runtime::Task<std::vector<coordinator::GroupStatus>> read_groups(runtime::Shard& home, const node::View& view);

struct GroupNumbers {
    struct Committed {
        const coordinator::GroupStatus* group;
        const coordinator::GroupStatus::Committed* offset;

        /// `group_key`: the name of the group's label.
        std::string labels(std::string_view group_key) const;
    };

    /// Requires: the partitions were read after the groups. Otherwise a group would seem to be ahead of its partitions.
    GroupNumbers(std::vector<coordinator::GroupStatus> statuses, std::shared_ptr<const PartitionNumbers> local,
                 LeaderOffsets remote);
    GroupNumbers(const GroupNumbers&) = delete;
    GroupNumbers& operator=(const GroupNumbers&) = delete;

    /// Both return `nullopt` if the partition's leader did not respond, and this node has no replica.
    std::optional<Offset> end_of(const coordinator::GroupStatus::Committed& committed) const;
    std::optional<std::int64_t> lag(const coordinator::GroupStatus::Committed& committed) const;

    std::vector<coordinator::GroupStatus> groups;
    std::vector<Committed> offsets;  ///< of all groups
    std::shared_ptr<const PartitionNumbers> partitions;
    LeaderOffsets leader_offsets;
};

/// moldau.metrics.group.detail: for what a group has one series of its committed offsets, and one of its lag.
enum class GroupDetail : std::uint8_t { partition, topic, group };

void add_group_metrics(Page& page, const std::shared_ptr<const GroupNumbers>& numbers, GroupDetail detail);

}  // namespace moldau::monitor
