#include "api/log_figures.h"

#include <moldau/client/admin/cluster_layout.h>
#include <moldau/client/offsets.h>
#include <moldau/client/single_partition.h>
#include <moldau/protocol/messages/describe_balance.h>

namespace moldau::console {
namespace {

std::map<NodeId, client::TopicPartitionSet> by_leader_of(const client::Session& session,
                                                         const client::TopicPartitionSet& partitions) {
    std::map<NodeId, client::TopicPartitionSet> by_leader;
    for (const client::TopicPartition& each : partitions) {
        const NodeId leader = session.leader_of(each.topic, each.partition);
        if (session.cluster().brokers.contains(leader)) by_leader[leader].insert(by_leader[leader].end(), each);
    }
    return by_leader;
}

}  // namespace

runtime::Task<client::Outcome<client::TopicPartitionSet>> fetch_partitions(client::Session& session,
                                                                           std::optional<std::string> topic) {
    client::TopicPartitionSet partitions;
    if (topic) {
        MOLDAU_CO_TRY(indexes, co_await client::find_partition_indexes(session, *topic, std::nullopt));
        for (const std::int32_t index : indexes) partitions.insert({*topic, index});
        co_return partitions;
    }
    MOLDAU_CO_CHECK(co_await session.refresh(std::nullopt));
    for (const auto& [name, info] : session.cluster().topics)
        for (const auto& [index, partition] : info.partitions) partitions.insert(partitions.end(), {name, index});
    co_return partitions;
}

runtime::Task<client::PartitionOffsets> read_offsets(client::Session& session, client::TopicPartitionSet partitions,
                                                     Timestamp time) {
    std::erase_if(partitions, [&session](const client::TopicPartition& each) {
        return !session.cluster().brokers.contains(session.leader_of(each.topic, each.partition));
    });
    client::Outage outage(session.shard());
    auto offsets = co_await client::list_offsets(session, std::move(partitions), time, false, outage);
    co_return std::move(offsets).value_or(client::PartitionOffsets());
}

runtime::Task<std::optional<PartitionSizes>> read_sizes(client::Session& session,
                                                        const client::TopicPartitionSet& partitions) {
    PartitionSizes sizes;
    for (const auto& [leader, led] : by_leader_of(session, partitions)) {
        auto storage = co_await client::fetch_storage(session, leader, &led);
        if (!storage && storage.error().code == client::FailureKind::denied) co_return std::nullopt;
        if (storage) sizes.merge(storage->sizes);
    }
    co_return sizes;
}

runtime::Task<std::optional<WrittenBytes>> read_written_bytes(client::Session& session,
                                                              const client::TopicPartitionSet& partitions) {
    protocol::DescribeBalanceRequest request;
    request.include_traffic = true;
    WrittenBytes written;
    for (const auto& [leader, led] : by_leader_of(session, partitions)) {
        for (const client::TopicPartition& name : led) written.leaders[name] = leader;
        const auto response = co_await session.call(request, {.node = leader});
        if (!response && response.error().retriable) continue;
        if (!response) {  // Apache Kafka has only sizes.
            std::optional<PartitionSizes> sizes = co_await read_sizes(session, led);
            if (!sizes) co_return std::nullopt;
            written.counts.merge(*sizes);
            continue;
        }
        if (response->message.error_code == protocol::ErrorCode::cluster_authorization_failed) co_return std::nullopt;
        for (const auto& each : response->message.traffic) {
            const client::TopicPartition name{each.topic.str(), each.partition_index.value()};
            if (!led.contains(name)) continue;
            written.counts[name] = each.written_bytes;
            written.read_bytes += each.read_bytes;
            written.commit_time_us += each.commit_time_us;
            written.timed_commits += each.timed_commits;
        }
    }
    co_return written;
}

}  // namespace moldau::console
