#pragma once
// Decides whether a node is in sync and has a quorum, so that a rolling restart may go on with the next node.

#include <string>

#include <moldau/node/view.h>
#include <moldau/protocol/messages/describe_quorum.h>

namespace moldau::monitor {

/// Returns an empty text if the quorum has a leader, and that leader sees this node caught up. Otherwise the reason.
std::string quorum_problem(const protocol::DescribeQuorumResponse::PartitionData& quorum, NodeId self,
                           bool is_controller);

/// Returns an empty text if all replicas of this node are open and in sync, apart from those that a move is adding.
/// A partition without a leader or without other replicas does not count, because waiting cannot bring it in sync.
runtime::Task<std::string> replica_problem(runtime::Shard& home, node::View view, NodeId self);

}  // namespace moldau::monitor
