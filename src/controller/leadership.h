#pragma once
// Leaders of many partitions at once: when a broker goes or comes, and in the checks that the driver runs regularly.

#include <functional>

#include <moldau/controller/controller.h>

#include "partition_change.h"

namespace moldau::controller {

/// Returns what the topic's settings say. The election is unclean if unclean.leader.election.enable allows it.
ElectionRules rules_of(const metadata::Image& image, const metadata::ConfigView& config, const metadata::Topic& topic);
/// The same settings with another election.
ElectionRules rules_for(Election election, const metadata::Image& image, const metadata::ConfigView& config,
                        const metadata::Topic& topic);

struct LeaderChanges {
    const metadata::Image& image;
    const metadata::ConfigView& config;
    BrokerChange broker;
    /// Whether a broker could lead in the place of `broker.leaves`. If set, that one stays in sync, or eligible, where
    /// no other one could: after a crash of all nodes, the others may not return.
    std::function<bool(NodeId)> is_there = nullptr;
    std::int64_t record_count = 0;  ///< that were yielded

    /// Yields a record for each partition with one of `marks` that `concerned` selects and that changes.
    /// `broker.leaves` is removed from the in-sync replicas, unless no other replica could lead.
    Steps apply(metadata::PartitionMarks marks, std::function<bool(const metadata::Partition&)> concerned);
    /// The same for the partitions in which `broker.leaves` is in sync.
    Steps leave_in_sync_replicas();

 private:
    bool may_leave(const metadata::Partition& partition, std::size_t min_in_sync) const;
};

/// Takes one of the `leaving` brokers out of the in-sync replicas of each partition that another broker can lead.
Steps withdraw(const metadata::Image& image, const metadata::ConfigView& config, const std::set<NodeId>& leaving,
               const std::set<NodeId>& avoided, std::function<bool(NodeId)> is_there);

bool leads_any_partition(const metadata::Image& image, NodeId broker);

/// Elects the first replica where another leads, or none.
Records balance_leaders(const metadata::Image& image, const metadata::ConfigView& config, Scan& scan,
                        const std::function<bool(NodeId)>& may_lead);

/// Elects leaders for partitions that have none.
Records elect_missing_leaders(const metadata::Image& image, const metadata::ConfigView& config, Scan& scan);

}  // namespace moldau::controller
