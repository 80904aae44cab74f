#include <algorithm>

#include <moldau/client/admin/cluster_layout.h>
#include <moldau/client/admin/stuck_moves.h>

namespace moldau::client {

using runtime::Task;

namespace {

/// The sizes of the replicas that moves add to one broker and that are not in sync yet.
using CopiedBytes = std::map<TopicPartition, std::int64_t>;

Task<Outcome<>> measure_copies(Session& session, NodeId broker, CopiedBytes& copies) {
    TopicPartitionSet names;
    for (const auto& [name, bytes] : copies) names.insert(name);
    CLI_CO_TRY(storage, co_await fetch_storage(session, broker, &names));
    for (const auto& [name, bytes] : storage.sizes) copies[name] = bytes;
    co_return Outcome<>();
}

Task<Outcome<std::map<NodeId, CopiedBytes>>> sample_moves(Session& session) {
    CLI_CO_TRY(running, co_await fetch_running_moves(session));
    CLI_CO_CHECK(co_await session.refresh(topics_of(running)));
    std::map<NodeId, CopiedBytes> sample;
    for (const auto& [name, move] : running)
        if (const PartitionInfo* info = session.find_partition(name))
            for (const NodeId broker : move.added())
                if (!std::ranges::contains(info->isr, broker)) sample[broker][name] = 0;
    for (auto& [broker, copies] : sample)
        if (session.cluster().brokers.contains(broker)) CLI_CO_CHECK(co_await measure_copies(session, broker, copies));
    co_return sample;
}

}  // namespace

Task<Outcome<StuckMoves>> find_stuck_moves(Session& session, runtime::Duration watch_time) {
    constexpr runtime::Duration sample_interval = std::chrono::milliseconds(500);
    runtime::Shard& shard = session.shard();
    const runtime::TimePoint deadline = runtime::after(shard.now(), watch_time);
    const auto is_running = [&session](const auto& each) { return session.cluster().brokers.contains(each.first); };
    CLI_CO_TRY(unchanged, co_await sample_moves(session));
    while (shard.now() < deadline && std::ranges::any_of(unchanged, is_running)) {
        co_await runtime::sleep_until(shard, runtime::after(shard.now(), sample_interval));
        CLI_CO_TRY(sample, co_await sample_moves(session));
        std::erase_if(unchanged, [&sample](const auto& each) { return sample[each.first] != each.second; });
    }
    StuckMoves stuck;
    for (const auto& [broker, copies] : unchanged)
        for (const auto& [name, bytes] : copies) stuck[broker].insert(name);
    co_return stuck;
}

}  // namespace moldau::client
