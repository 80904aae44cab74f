// DescribeLogDirs, versions 1 to 5: the size of each partition of this node, and the space of its file system.
// On request also the saved tails (docs/formats/saved-tails.md).

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include <moldau/protocol/messages/describe_log_dirs.h>
#include <moldau/runtime/by_shard.h>
#include <moldau/storage/saved_tail.h>

#include "handlers.h"

namespace moldau::api {
namespace {

using protocol::DescribeLogDirsRequest;
using protocol::DescribeLogDirsResponse;
using protocol::ErrorCode;
using DescribedPartition = DescribeLogDirsResponse::DescribeLogDirsPartition;

struct Replica {
    std::string topic;
    PartitionIndex index;
    std::shared_ptr<replication::Partition> partition;
};

/// Returns the open partitions that are asked for.
std::vector<Replica> find_replicas(const Call& call, const DescribeLogDirsRequest& request) {
    std::set<std::pair<std::string_view, PartitionIndex>> wanted;
    if (request.topics)
        for (const auto& topic : *request.topics)
            for (const PartitionIndex index : topic.partitions) wanted.emplace(topic.topic, index);

    std::vector<Replica> replicas;
    const node::View& view = call.shell.node.view(call.shard());
    for (const auto& [key, partition] : view.partitions) {
        const metadata::TopicPtr topic = view.image->find_topic(key.first);
        if (!topic || (request.topics && !wanted.contains({topic->name, key.second}))) continue;
        replicas.push_back({topic->name, key.second, partition});
    }
    return replicas;
}

using DescribedTopics = std::map<std::string, std::vector<DescribedPartition>>;

/// Requires: called on the shard of `partition`.
DescribedPartition describe(PartitionIndex index, replication::Partition& partition) {
    DescribedPartition described;
    described.partition_index = index;
    described.partition_size = static_cast<std::int64_t>(partition.log().size_bytes());
    described.offset_lag =
        std::max<std::int64_t>(0, partition.high_watermark().value() - partition.log().log_end().value());
    return described;
}

DescribedTopics describe_all(const std::vector<Replica>& replicas) {
    DescribedTopics topics;
    for (const Replica& each : replicas) topics[each.topic].push_back(describe(each.index, *each.partition));
    return topics;
}

bool asks_for_tails(const DescribeLogDirsRequest& request) {
    return request.topics && std::ranges::any_of(*request.topics, [](const auto& topic) {
               return std::string_view(topic.topic) == storage::saved_tails_report;
           });
}

void add_tail_reports(DescribeLogDirsResponse& response, const Result<std::vector<storage::SavedTail>>& tails,
                      const node::View& view) {
    const auto add = [&response](const storage::TopicPartition& name, std::uint64_t size_bytes) {
        auto& topic = response.results.back().topics.emplace_back();
        topic.name = protocol::Text(name.topic);
        auto& partition = topic.partitions.emplace_back();
        partition.partition_index = name.partition;
        partition.partition_size = static_cast<std::int64_t>(size_bytes);
    };
    response.results.emplace_back().log_dir = protocol::Text::borrow(storage::saved_tails_report);
    if (tails) {
        for (const storage::SavedTail& tail : *tails) add(tail.partition, tail.size_bytes);
    } else {
        response.results.back().error_code = ErrorCode::kafka_storage_error;
    }
    response.results.emplace_back().log_dir = protocol::Text::borrow(storage::unsaved_tails_report);
    for (const auto& [key, partition] : view.partitions)
        if (partition->has_unsaved_tail()) add(partition->log().name(), 0);
}

}  // namespace

Answer<DescribeLogDirsResponse> describe_log_dirs(Call& call, DescribeLogDirsRequest& request) {
    DescribeLogDirsResponse response;
    if (!call.allows(Operation::describe, ResourceType::cluster, cluster_resource)) {
        response.error_code = ErrorCode::cluster_authorization_failed;
        co_return response;
    }
    runtime::Disk& disk = call.shell.node.disk();
    const std::string& path = call.shell.node.options().log_dir;
    auto& directory = response.results.emplace_back();
    directory.log_dir = protocol::Text(path);
    const Result<runtime::DiskSpace> space =
        co_await runtime::run_blocking(disk, call.shard(), [&disk, &path] { return disk.space(path); });
    if (!space) {
        directory.error_code = ErrorCode::kafka_storage_error;
        co_return response;
    }
    const auto* self = call.shell.node.view(call.shard()).image->find_broker(call.shell.node.options().id);
    directory.is_cordoned = self != nullptr && self->cordoned_log_dirs && !self->cordoned_log_dirs->empty();
    directory.total_bytes = static_cast<std::int64_t>(space->total_bytes);
    directory.usable_bytes = static_cast<std::int64_t>(space->free_bytes);

    const std::vector<DescribedTopics> of_shards = co_await runtime::by_shard(
        call.shard(), find_replicas(call, request),
        [](const Replica& each) -> runtime::Shard& { return each.partition->shard(); }, describe_all);
    DescribedTopics by_topic;
    for (const DescribedTopics& topics : of_shards)
        for (const auto& [topic, partitions] : topics)
            std::ranges::copy(partitions, std::back_inserter(by_topic[topic]));
    for (auto& [topic, partitions] : by_topic) {
        std::ranges::sort(partitions, {}, &DescribedPartition::partition_index);
        directory.topics.push_back({.name = protocol::Text(topic), .partitions = std::move(partitions)});
    }
    if (asks_for_tails(request)) {
        const auto tails = co_await runtime::run_blocking(
            disk, call.shard(), [&disk, &path] { return storage::list_saved_tails(disk, path); });
        add_tail_reports(response, tails, call.shell.node.view(call.shard()));
    }
    co_return response;
}

}  // namespace moldau::api
