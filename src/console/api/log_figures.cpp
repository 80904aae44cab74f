#include "api/log_figures.h"

#include <moldau/client/admin/cluster_layout.h>
#include <moldau/client/offsets.h>

#include "records/fetch.h"

namespace moldau::console {

runtime::Task<cli::Outcome<cli::TopicPartitionSet>> fetch_partitions(cli::Session& session,
                                                                     std::optional<std::string> topic) {
    cli::TopicPartitionSet partitions;
    if (topic) {
        CLI_CO_TRY(indexes, co_await find_partitions(session, *topic, std::nullopt));
        for (const std::int32_t index : indexes) partitions.insert({*topic, index});
        co_return partitions;
    }
    CLI_CO_CHECK(co_await session.refresh(std::nullopt));
    for (const auto& [name, info] : session.cluster().topics)
        for (const auto& [index, partition] : info.partitions) partitions.insert(partitions.end(), {name, index});
    co_return partitions;
}

runtime::Task<cli::PartitionOffsets> read_offsets(cli::Session& session, cli::TopicPartitionSet partitions,
                                                  Timestamp time) {
    std::erase_if(partitions, [&session](const cli::TopicPartition& each) {
        return !session.cluster().brokers.contains(session.leader_of(each.topic, each.partition));
    });
    cli::Outage outage(session.shard());
    auto offsets = co_await cli::list_offsets(session, std::move(partitions), time, false, outage);
    co_return std::move(offsets).value_or(cli::PartitionOffsets());
}

runtime::Task<std::optional<PartitionSizes>> read_sizes(cli::Session& session,
                                                        const cli::TopicPartitionSet& partitions) {
    std::map<NodeId, cli::TopicPartitionSet> by_leader;
    for (const cli::TopicPartition& each : partitions) {
        const NodeId leader = session.leader_of(each.topic, each.partition);
        if (session.cluster().brokers.contains(leader)) by_leader[leader].insert(by_leader[leader].end(), each);
    }
    PartitionSizes sizes;
    for (const auto& [leader, led] : by_leader) {
        auto storage = co_await cli::fetch_storage(session, leader, &led);
        if (!storage && storage.error().code == cli::ExitCode::denied) co_return std::nullopt;
        if (storage) sizes.merge(storage->sizes);
    }
    co_return sizes;
}

}  // namespace moldau::console
