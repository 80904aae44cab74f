#pragma once
// Decides why a group is behind, from its state and the leaders' findings. Pure.

#include <span>
#include <string_view>

#include <moldau/coordinator/group_status.h>
#include <moldau/protocol/messages/describe_lag.h>
#include <moldau/protocol/messages/describe_positions.h>

namespace moldau::node {

using GroupLag = protocol::DescribeLagResponse::GroupLag;
using Position = protocol::DescribePositionsRequest::Position;
using PositionFinding = protocol::DescribePositionsResponse::PositionFinding;

inline constexpr std::string_view group_stall_key = "moldau.group.stall.ms";

/// `findings`: for the group's offsets, then for its uncommitted partitions. Only a record that has waited for
/// `stall_ms` has a cause, and an offset that the log does not have.
GroupLag explain_lag(const coordinator::GroupStatus& group, std::span<const PositionFinding> findings, Timestamp now,
                     std::int64_t stall_ms);

}  // namespace moldau::node
