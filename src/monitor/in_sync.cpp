#include "in_sync.h"

#include <algorithm>

#include <fmt/format.h>

namespace moldau::monitor {

std::string quorum_problem(const protocol::DescribeQuorumResponse::PartitionData& quorum, NodeId self,
                           bool is_controller) {
    // While the metadata changes, a follower is always a few records behind.
    constexpr std::int64_t max_lag_ms = 2000;
    if (quorum.error_code != protocol::ErrorCode::none || quorum.high_watermark < Offset(0))
        return "no quorum: this node reaches no active controller";
    if (quorum.leader_id == self) return {};
    Timestamp now = no_timestamp;  // by the leader's clock
    for (const auto& voter : quorum.current_voters) now = std::max(now, voter.last_fetch_timestamp);
    bool is_listed = false;
    for (const auto& replica : is_controller ? quorum.current_voters : quorum.observers) {
        if (replica.replica_id != self) continue;
        is_listed = true;
        if (replica.log_end_offset >= quorum.high_watermark || now - replica.last_caught_up_timestamp <= max_lag_ms)
            return {};
    }
    return is_controller && !is_listed ? "this controller is not a voter"
                                       : "this node has not caught up with the metadata log";
}

runtime::Task<std::string> replica_problem(runtime::Shard& home, node::View view, NodeId self) {
    constexpr runtime::Chore checking{"a request for /syncz", std::chrono::microseconds(1)};
    const auto has_self = [self](const std::vector<NodeId>& nodes) { return std::ranges::count(nodes, self) > 0; };
    std::size_t count = 0;
    for (const auto& [name, topic] : view.image->topics_by_name) {
        for (const auto& [index, partition] : topic->partitions) {
            if (home.charge(checking)) co_await runtime::next_slice(home);
            if (!has_self(partition.replicas) || has_self(partition.adding_replicas)) continue;
            if (partition.leader == no_node || partition.replicas.size() == 1) continue;
            if (has_self(partition.isr) && view.find(*topic, index, self).partition) continue;
            ++count;
        }
    }
    if (count == 0) co_return "";
    // No names, because probes need no login.
    co_return fmt::format("replicas of this node are not in sync: {}", count);
}

}  // namespace moldau::monitor
