#pragma once
// Reads and resets the progress of a group of any kind. On the session's shard.

#include <optional>
#include <vector>

#include <moldau/client/admin/lag.h>
#include <moldau/client/admin/reset.h>

namespace moldau::client {

/// For a partition without a leader: wait for one, or leave the end out.
enum class IfOffline : std::uint8_t { wait, skip };

/// Returns lag_rows() with the group's offsets and the ends of its partitions.
runtime::Task<Outcome<std::vector<LagRow>>> fetch_lag_rows(Session& session, GroupClient& groups,
                                                           const GroupInfo& group,
                                                           IfOffline if_offline = IfOffline::wait);

/// Removes the partitions that do not exist from the members. A task of a streams group has no partition in an input
/// that is narrower than its subtopology.
runtime::Task<Outcome<>> drop_absent_partitions(Session& session, GroupInfo& group);

/// Returns the committed offsets of a group, or the start offsets of a share group.
runtime::Task<Outcome<PartitionOffsets>> fetch_group_offsets(GroupClient& groups, std::string group,
                                                             bool is_share_group);

/// Returns the inputs of plan_reset(), without `in_file`. Requires: the session knows the partitions.
runtime::Task<Outcome<std::vector<ResetInput>>> fetch_reset_inputs(Session& session,
                                                                   const TopicPartitionSet& partitions,
                                                                   const PartitionOffsets& committed,
                                                                   std::optional<Timestamp> time, Outage& outage);

/// Sets the offsets of a group. Fails if it has members.
runtime::Task<Outcome<PartitionErrors>> set_group_offsets(GroupClient& groups, std::string group, bool is_share_group,
                                                          PartitionOffsets offsets);

}  // namespace moldau::client
