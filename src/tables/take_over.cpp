#include "take_over.h"

#include <moldau/client/offsets.h>
#include <moldau/client/single_partition.h>
#include <moldau/lake/hand_over.h>

#include "converter.h"
#include "reading.h"

namespace moldau::tables {

using runtime::Task;

namespace {

/// A topic with other records must not get the table.
Task<Result<>> compare_last_batches(client::Session& session, const metadata::Table& table,
                                    const lake::Progress& progress, client::Consumer*& reading) {
    client::Outage outage(session.shard());
    std::vector<std::int32_t> indexes;
    for (const auto& [index, mark] : progress.batches) indexes.push_back(index);
    if (indexes.empty()) co_return Result<>();
    const auto starts =
        co_await client::list_offsets(session, table.topic, indexes, client::earliest_offset, false, outage);
    if (!starts) co_return cluster_error(starts.error());
    Offsets positions;
    Offsets ends;
    for (const auto& [index, start] : *starts)
        if (const Offset next = progress.offsets.at(index); next > start) {
            positions[index] = next - 1;
            ends[index] = next;
        }
    if (positions.empty()) co_return Result<>();
    const auto own = session.another();
    if (const auto known = co_await own->refresh(std::vector{table.topic}); !known)
        co_return cluster_error(known.error());
    client::Consumer consumer(*own, {.topic = table.topic, .max_bytes = max_fetch_bytes}, positions, ends);
    reading = &consumer;
    Result<> same;
    const auto timer = session.shard().timers().add(session.shard().now() + longest_silence, [&] {
        same = fail(Errc::timed_out, "the topic's last records cannot be read");
        consumer.stop();
    });
    while (same && !positions.empty()) {
        const auto fetched = co_await consumer.next();
        if (!fetched) same = cluster_error(fetched.error());
        if (!same || !*fetched) break;
        for (const client::FetchedPartition& partition : (*fetched)->partitions)
            if (positions.erase(partition.index) > 0 && shows_divergence(progress, partition))
                same = divergence_of(partition.index, progress.offsets.at(partition.index));
    }
    session.shard().timers().cancel(timer);
    reading = nullptr;
    co_await consumer.finish();
    co_return same && !positions.empty() ? fail(Errc::closed, "the topic's last records were not read") : same;
}

}  // namespace

Task<Result<>> take_over(client::Session& session, const metadata::Table& table, const Options& options,
                         client::Consumer*& reading) {
    const auto on_worker = [&](auto call) {
        return runtime::run_on_worker(options.workers, session.shard(), std::move(call));
    };
    if (const auto known = co_await session.refresh(std::nullopt); !known) co_return cluster_error(known.error());
    lake::NewOwner owner{table.topic_id.to_string(), {}};
    for (const auto& [name, topic] : session.cluster().topics) owner.existing_topics.insert(topic.id.to_string());
    const auto indexes = co_await client::find_partition_indexes(session, table.topic, std::nullopt);
    if (!indexes) co_return cluster_error(indexes.error());
    client::Outage outage(session.shard());
    auto ends = co_await client::list_offsets(session, table.topic, *indexes, client::latest_offset, true, outage);
    if (!ends) co_return cluster_error(ends.error());
    owner.ends = std::move(*ends);
    owner.offsets = table.resumed_offsets;
    lake::Catalog& catalog = *options.catalog;
    const auto progress = co_await on_worker([&] { return lake::check_hand_over(catalog, table.name, owner); });
    if (!progress) co_return std::unexpected(progress.error());
    if (Result<> same = co_await compare_last_batches(session, table, *progress, reading); !same) co_return same;
    co_return co_await on_worker([&] { return lake::hand_over(catalog, table.name, owner); });
}

}  // namespace moldau::tables
