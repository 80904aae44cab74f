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

HighWatermarks read_watermarks(std::vector<LocalPartition> partitions) {
    HighWatermarks watermarks;
    for (const auto& [id, partition] : partitions) watermarks[id] = partition->high_watermark();
    return watermarks;
}

}  // namespace

Task<LeaderOffsets> ask_for_watermarks(BrokerLinks& links, NodeId leader, PartitionsByTopic partitions,
                                       runtime::TimePoint deadline) {
    constexpr Timestamp latest{-1};
    protocol::ListOffsetsRequest request;
    request.replica_id = no_node;  // as a consumer, because a follower gets the log end
    for (const auto& [name, indexes] : partitions) {
        auto& topic = request.topics.emplace_back();
        topic.name = protocol::Text::borrow(name);
        for (const PartitionIndex index : indexes) {
            auto& partition = topic.partitions.emplace_back();
            partition.partition_index = index;
            partition.timestamp = latest;
        }
    }
    const auto reply = co_await links.call(leader, request, deadline);
    LeaderOffsets offsets;
    if (!reply) co_return offsets;
    for (const auto& topic : reply->message.topics)
        for (const auto& partition : topic.partitions)
            if (partition.error_code == protocol::ErrorCode::none)
                offsets[{topic.name.str(), partition.partition_index}] = partition.offset;
    co_return offsets;
}

Task<HighWatermarks> find_high_watermarks(Node& node, runtime::Shard& home, std::set<PartitionId> partitions) {
    const View& view = node.view(home);
    std::vector<LocalPartition> local;
    const std::shared_ptr<const metadata::Image> image = view.image;
    std::map<NodeId, PartitionsByTopic> remote;
    for (const PartitionId& id : partitions) {
        const metadata::Partition* partition = image->find_partition(id.first, id.second);
        if (partition == nullptr || partition->leader == no_node) continue;
        if (partition->leader != node.options().id) {
            remote[partition->leader][image->find_topic(id.first)->name].insert(id.second);
        } else if (const auto* open = view.partitions.find(id)) {
            local.emplace_back(id, *open);
        }
    }
    const runtime::TimePoint deadline = runtime::after(home.now(), watermark_timeout);
    std::vector<Task<LeaderOffsets>> calls;
    for (auto& [leader, names] : remote)
        calls.push_back(ask_for_watermarks(node.links(home), leader, std::move(names), deadline));
    const std::vector<LeaderOffsets> of_brokers = co_await runtime::all(home, std::move(calls));
    std::vector<HighWatermarks> of_shards = co_await runtime::by_shard(
        home, {"reading high watermarks", std::chrono::microseconds(1)}, std::move(local),
        [](const LocalPartition& each) -> runtime::Shard& { return each.second->shard(); }, read_watermarks);
    HighWatermarks watermarks;
    for (const LeaderOffsets& part : of_brokers)
        for (const auto& [name, offset] : part)
            if (const metadata::TopicPtr topic = image->find_topic(std::string_view(name.first)))
                watermarks[{topic->id, name.second}] = offset;
    for (HighWatermarks& part : of_shards) watermarks.merge(part);
    co_return watermarks;
}

}  // namespace moldau::node
