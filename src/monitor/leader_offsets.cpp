#include "leader_offsets.h"

#include <chrono>

#include <moldau/runtime/all.h>

namespace moldau::monitor {
namespace {

/// Well below the 10 s after which Prometheus gives up a scrape.
constexpr runtime::Duration leader_timeout = std::chrono::seconds(2);

}  // namespace

runtime::Task<LeaderOffsets> fetch_leader_offsets(runtime::Shard& home, node::BrokerLinks& links,
                                                  const metadata::Image& image, NodeId self,
                                                  const std::vector<coordinator::GroupStatus>& groups) {
    constexpr std::size_t offsets_per_turn = 1000;
    std::map<NodeId, node::PartitionsByTopic> by_leader;
    std::size_t count = 0;
    for (const coordinator::GroupStatus& group : groups) {
        for (const auto& committed : group.offsets) {
            if (++count % offsets_per_turn == 0) co_await runtime::yield(home);
            const metadata::TopicPtr topic = image.find_topic(committed.topic);
            const metadata::Partition* partition = topic ? topic->partitions.find(committed.partition) : nullptr;
            if (partition != nullptr && partition->leader != self && partition->leader != no_node)
                by_leader[partition->leader][topic->name].insert(committed.partition);
        }
    }
    std::vector<runtime::Task<LeaderOffsets>> calls;
    calls.reserve(by_leader.size());
    for (auto& [leader, partitions] : by_leader)
        calls.push_back(
            node::ask_for_watermarks(links, leader, std::move(partitions), runtime::after(home.now(), leader_timeout)));
    std::vector<LeaderOffsets> responses = co_await runtime::all(home, std::move(calls));
    LeaderOffsets offsets;
    for (LeaderOffsets& response : responses) offsets.merge(response);
    co_return offsets;
}

}  // namespace moldau::monitor
