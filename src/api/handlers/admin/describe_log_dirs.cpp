// DescribeLogDirs, versions 1 to 5: the size of each replica of this node, and the space of each log directory.
// On request also the saved tails (docs/internals/formats/saved-tails.md).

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

class WantedPartitions {
 public:
    explicit WantedPartitions(const DescribeLogDirsRequest& request) : wants_all_(!request.topics) {
        if (request.topics)
            for (const auto& topic : *request.topics)
                for (const PartitionIndex index : topic.partitions) named_.emplace(topic.topic, index);
    }
    bool contains(std::string_view topic, PartitionIndex index) const {
        return wants_all_ || named_.contains({topic, index});
    }

 private:
    bool wants_all_;
    std::set<std::pair<std::string_view, PartitionIndex>> named_;
};

/// Returns the open partitions that are asked for.
std::vector<Replica> find_replicas(const node::PartitionTable& partitions, const WantedPartitions& wanted) {
    std::vector<Replica> replicas;
    for (const auto& [key, partition] : partitions) {
        const std::string& topic = partition->log().name().topic;
        if (wanted.contains(topic, key.second)) replicas.push_back({topic, key.second, partition});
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
        if (partition->copying.has_unsaved_tail()) add(partition->log().name(), 0);
}

runtime::Task<DescribeLogDirsResponse::DescribeLogDirsResult> describe_directory(Call& call,
                                                                                 const node::DirectoryReport& report,
                                                                                 const WantedPartitions& wanted) {
    DescribeLogDirsResponse::DescribeLogDirsResult directory;
    directory.log_dir = protocol::Text(report.path);
    directory.error_code = ErrorCode::kafka_storage_error;
    if (report.is_offline) co_return directory;
    runtime::Disk& disk = call.shell.node.disk();
    const Result<runtime::DiskSpace> space =
        co_await runtime::run_blocking(disk, call.shard(), [&disk, &report] { return disk.space(report.path); });
    if (!space) co_return directory;
    directory.error_code = ErrorCode::none;
    const auto* self = call.shell.node.view(call.shard()).image->find_broker(call.shell.node.options().id);
    directory.is_cordoned =
        self != nullptr && self->cordoned_log_dirs && std::ranges::count(*self->cordoned_log_dirs, report.id) > 0;
    directory.total_bytes = static_cast<std::int64_t>(space->total_bytes);
    directory.usable_bytes = static_cast<std::int64_t>(space->free_bytes);

    const std::vector<DescribedTopics> of_shards = co_await runtime::by_shard(
        call.shard(), {"DescribeLogDirs", std::chrono::microseconds(2)}, find_replicas(report.partitions, wanted),
        [](const Replica& each) -> runtime::Shard& { return each.partition->shard(); },
        // GCC 16 crashes on a coroutine that holds a pointer to this function.
        [](const std::vector<Replica>& replicas) { return describe_all(replicas); });
    DescribedTopics by_topic;
    for (const DescribedTopics& topics : of_shards)
        for (const auto& [topic, partitions] : topics)
            std::ranges::copy(partitions, std::back_inserter(by_topic[topic]));
    for (const auto& [name, copied_bytes, offset_lag] : report.arriving) {
        if (!wanted.contains(name.topic, name.partition)) continue;
        DescribedPartition& described = by_topic[name.topic].emplace_back();
        described.partition_index = name.partition;
        described.partition_size = static_cast<std::int64_t>(copied_bytes);
        described.offset_lag = offset_lag;
        described.is_future_key = true;
    }
    for (auto& [topic, partitions] : by_topic) {
        std::ranges::sort(partitions, {}, &DescribedPartition::partition_index);
        directory.topics.push_back({.name = protocol::Text(topic), .partitions = std::move(partitions)});
    }
    co_return directory;
}

}  // namespace

Answer<DescribeLogDirsResponse> describe_log_dirs(Call& call, DescribeLogDirsRequest& request) {
    DescribeLogDirsResponse response;
    if (!call.allows(Operation::describe, ResourceType::cluster, cluster_resource)) {
        response.error_code = ErrorCode::cluster_authorization_failed;
        co_return response;
    }
    const WantedPartitions wanted(request);
    const std::vector<node::DirectoryReport> reports = co_await call.shell.node.describe_directories(call.shard());
    for (const node::DirectoryReport& report : reports)
        if (report.takes_replicas) response.results.push_back(co_await describe_directory(call, report, wanted));
    if (asks_for_tails(request)) {
        runtime::Disk& disk = call.shell.node.disk();
        const auto tails =
            co_await runtime::run_blocking(disk, call.shard(), [&] { return node::list_saved_tails(disk, reports); });
        add_tail_reports(response, tails, call.shell.node.view(call.shard()));
    }
    co_return response;
}

}  // namespace moldau::api
