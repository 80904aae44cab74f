#pragma once
// What a node tells of the metadata quorum and of the cluster's brokers.

#include <optional>

#include <moldau/metadata/image.h>
#include <moldau/node/node.h>
#include <moldau/protocol/messages/describe_quorum.h>

#include "page.h"

namespace moldau::monitor {

struct QuorumNumbers {
    node::QuorumStatus own;
    /// As this node describes it. Only the leader knows of the others' lag.
    protocol::DescribeQuorumResponse::PartitionData described;
};

/// Returns `nullopt` until the node has opened its metadata log. Requires: on `home`, the first shard.
runtime::Task<std::optional<QuorumNumbers>> read_quorum(runtime::Shard& home, node::Node& node);

void add_quorum_metrics(Page& page, const std::optional<QuorumNumbers>& quorum);

void add_broker_counts(Page& page, const metadata::Image& image);

/// Counts the topics that break each rule.
runtime::Task<void> add_rule_metrics(Page& page, runtime::Shard& home, const metadata::Image& image,
                                     const metadata::ConfigView& config);

}  // namespace moldau::monitor
