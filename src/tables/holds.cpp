#include "holds.h"

#include <moldau/base/log.h>
#include <moldau/runtime/by_shard.h>

namespace moldau::tables {

using runtime::Task;

namespace {

constexpr runtime::Duration longest_refresh_interval = std::chrono::seconds(30);
constexpr runtime::Duration shortest_refresh_interval = std::chrono::milliseconds(500);
constexpr runtime::Duration refresh_timeout = std::chrono::seconds(5);

}  // namespace

Holds::Holds(runtime::Shard& shard, const node::Node& node, runtime::Transport& local)
    : shard_(shard),
      node_(node),
      client_(shard, node.options(), local, "moldau-table", refresh_timeout),
      groups_(client_.session, [](const std::string&) {}) {
    // One coordinator that is away must not delay the other tables. The next refresh tries again.
    groups_.set_patience({});
    scheduler_.spawn(run());
}

void Holds::follow(std::vector<metadata::Table> tables) {
    tables_ = std::move(tables);
    scheduler_.wake();
}

Task<void> Holds::run() {
    for (std::map<TopicId, runtime::TimePoint> due; !scheduler_.is_stopped();) {
        std::map<TopicId, runtime::TimePoint> later;
        runtime::TimePoint first_due = runtime::never;
        const std::vector<metadata::Table> tables = tables_;
        for (const metadata::Table& table : tables) {
            runtime::TimePoint at = due.contains(table.topic_id) ? due.at(table.topic_id) : shard_.now();
            if (at <= shard_.now() && !scheduler_.is_stopped()) {
                co_await refresh(table);
                at = shard_.now() +
                     std::clamp<runtime::Duration>(table.interval, shortest_refresh_interval, longest_refresh_interval);
            }
            later[table.topic_id] = at;
            first_due = std::min(first_due, at);
        }
        due = std::move(later);
        if (tables == tables_) co_await scheduler_.wait(std::max(first_due, shard_.now() + shortest_refresh_interval));
    }
}

std::map<std::int32_t, std::shared_ptr<replication::Partition>> Holds::replicas_of(const TopicId& topic) const {
    std::map<std::int32_t, std::shared_ptr<replication::Partition>> replicas;
    const node::PartitionTable& all = node_.view(shard_).partitions;
    for (auto each = all.lower_bound(std::pair(topic, PartitionIndex(0))); each != all.end(); ++each) {
        if (each->first.first != topic) break;
        if (each->second) replicas[each->first.second.value()] = each->second;
    }
    return replicas;
}

Task<void> Holds::refresh(metadata::Table table) {
    if (replicas_of(table.topic_id).empty()) co_return;
    auto report = co_await client::fetch_table_report(groups_, table);
    if (!report) {
        log::debug("table {}: its offsets cannot be read: {}", table.name, report.error().message);
        co_return;
    }
    using Held = std::pair<std::shared_ptr<replication::Partition>, Offset>;
    std::vector<Held> held;
    for (auto& [index, replica] : replicas_of(table.topic_id))
        held.emplace_back(std::move(replica), report->offsets.try_emplace(index, 0).first->second);
    co_await runtime::by_shard(
        shard_, {"releasing records for tables", std::chrono::microseconds(1)}, std::move(held),
        [](const Held& each) -> runtime::Shard& { return each.first->shard(); },
        [](const std::vector<Held>& of_shard) {
            for (const auto& [replica, end] : of_shard) replica->upkeep.hold_for_table(end);
        });
}

Task<void> Holds::stop() {
    scheduler_.stop();
    client_.session.close();
    co_await scheduler_.join();
}

}  // namespace moldau::tables
