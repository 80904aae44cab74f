#include "cluster_metrics.h"

#include <algorithm>
#include <memory>
#include <vector>

namespace moldau::monitor {

using metrics::Type;

namespace {

struct Lag {
    NodeId node;
    std::int64_t records;
};

void add_lags(Page& page, const protocol::DescribeQuorumResponse::PartitionData& partition) {
    const auto lags = std::make_shared<std::vector<Lag>>();
    const auto add = [&](const auto& replicas) {
        for (const auto& replica : replicas)
            lags->push_back(
                {replica.replica_id, std::max<std::int64_t>(partition.high_watermark - replica.log_end_offset, 0)});
    };
    add(partition.current_voters);
    add(partition.observers);
    constexpr std::string_view name = "moldau_quorum_lag_records";
    page.add(name, Type::gauge,
             "Committed metadata records that a node has not fetched yet, as the active controller sees it.",
             lags->size(), [lags, name](std::string& out, std::size_t at) {
                 const Lag& lag = (*lags)[at];
                 metrics::write_sample(out, name, metrics::label("node", std::to_string(lag.node.value())),
                                       lag.records);
             });
}

}  // namespace

void add_cluster_metrics(Page& page, const metadata::Image& image, const protocol::DescribeQuorumResponse& quorum,
                         NodeId self) {
    const auto& partition = quorum.topics.front().partitions.front();
    page.add("moldau_active_controller", Type::gauge, "1 if this node's controller is the active one.",
             partition.leader_id == self ? 1 : 0);
    page.add("moldau_quorum_leader", Type::gauge, "Node whose controller is active; -1 if this node knows none.",
             partition.leader_id.value());
    page.add("moldau_quorum_epoch", Type::gauge, "Epoch of the metadata quorum, which grows with each election.",
             partition.leader_epoch.value());
    if (partition.leader_id == self) {
        add_lags(page, partition);
        page.add("moldau_quorum_voters", Type::gauge, "Controllers that vote.", partition.current_voters.size());
        page.add("moldau_quorum_high_watermark", Type::gauge, "Offset after the last committed metadata record.",
                 partition.high_watermark.value());
    }
    const auto active = std::ranges::count_if(image.brokers, [](const auto& each) { return each.second.active(); });
    page.add("moldau_brokers", Type::gauge, "Registered brokers of the cluster.", image.brokers.size());
    page.add("moldau_active_brokers", Type::gauge, "Brokers that serve clients.", active);
}

}  // namespace moldau::monitor
