#include <chrono>
#include <vector>

#include <moldau/node/high_watermarks.h>
#include <moldau/protocol/messages/list_offsets.h>
#include <moldau/runtime/all.h>
#include <moldau/runtime/by_shard.h>

namespace moldau::node {
namespace {

using runtime::Task;
using PartitionId = HighWatermarks::key_type;
using LocalPartition = std::pair<PartitionId, std::shared_ptr<replication::Partition>>;

constexpr runtime::Duration watermark_timeout = std::chrono::seconds(2);

Task<HighWatermarks> ask_for_watermarks(BrokerLinks& links, std::shared_ptr<const metadata::Image> image, NodeId leader,
                                        std::vector<PartitionId> partitions, runtime::TimePoint deadline) {
    constexpr Timestamp latest{-1};
    protocol::ListOffsetsRequest request;
    request.replica_id = no_node;  // as a consumer, because a follower gets the log end
    for (const auto& [id, index] : partitions) {
        const std::string& name = image->find_topic(id)->name;
        if (request.topics.empty() || request.topics.back().name != name)
            request.topics.emplace_back().name = protocol::Text::borrow(name);
        auto& partition = request.topics.back().partitions.emplace_back();
        partition.partition_index = index;
        partition.timestamp = latest;
    }
    const auto reply = co_await links.call(leader, request, deadline);
    HighWatermarks watermarks;
    if (!reply) co_return watermarks;
    for (const auto& topic : reply->message.topics)
        if (const metadata::TopicPtr known = image->find_topic(topic.name.view()))
            for (const auto& partition : topic.partitions)
                if (partition.error_code == protocol::ErrorCode::none)
                    watermarks[{known->id, partition.partition_index}] = partition.offset;
    co_return watermarks;
}

HighWatermarks read_watermarks(std::vector<LocalPartition> partitions) {
    HighWatermarks watermarks;
    for (const auto& [id, partition] : partitions) watermarks[id] = partition->high_watermark();
    return watermarks;
}

}  // namespace

Task<HighWatermarks> find_high_watermarks(Node& node, runtime::Shard& home, std::set<PartitionId> partitions) {
    const View& view = node.view(home);
    std::vector<LocalPartition> local;
    std::map<NodeId, std::vector<PartitionId>> remote;
    for (const PartitionId& id : partitions) {
        const metadata::Partition* partition = view.image->find_partition(id.first, id.second);
        if (partition == nullptr || partition->leader == no_node) continue;
        if (partition->leader != node.options().id) {
            remote[partition->leader].push_back(id);
        } else if (const auto* open = view.partitions.find(id)) {
            local.emplace_back(id, *open);
        }
    }
    std::vector<Task<HighWatermarks>> calls;
    for (auto& [leader, ids] : remote)
        calls.push_back(ask_for_watermarks(node.links(home), view.image, leader, std::move(ids),
                                           runtime::after(home.now(), watermark_timeout)));
    std::vector<HighWatermarks> of_brokers = co_await runtime::all(home, std::move(calls));
    std::vector<HighWatermarks> of_shards = co_await runtime::by_shard(
        home, std::move(local), [](const LocalPartition& each) -> runtime::Shard& { return each.second->shard(); },
        read_watermarks);
    HighWatermarks watermarks;
    for (std::vector<HighWatermarks>* parts : {&of_brokers, &of_shards})
        for (HighWatermarks& part : *parts) watermarks.merge(part);
    co_return watermarks;
}

}  // namespace moldau::node
