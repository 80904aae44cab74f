#pragma once
// Starts and cancels moves, and elects leaders. On the command's shard.

#include <moldau/client/admin/layout.h>
#include <moldau/client/session.h>

namespace moldau::client {

struct PartitionRefusal {
    protocol::ErrorCode error;
    Failure failure;
};
using PartitionRefusals = std::map<TopicPartition, PartitionRefusal>;

enum class MoveChange : std::uint8_t { start, start_with_same_factor, cancel };
runtime::Task<Outcome<PartitionRefusals>> change_moves(Session& session, const Moves& moves, MoveChange change);

enum class Election : std::int8_t { preferred = 0, unclean = 1 };
runtime::Task<Outcome<PartitionRefusals>> elect_leaders(Session& session, const TopicPartitionSet& partitions,
                                                        Election election);

}  // namespace moldau::client
