// Gives topics tables, lets faults happen, and compares the tables with the ledger.

#include <moldau/client/admin/tables.h>
#include <moldau/client/admin/topics.h>
#include <moldau/client/offsets.h>

#include "desk.h"
#include "lake.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;
using client::Outcome;
using runtime::Task;

/// Without a table, each of them would lose its records within seconds.
client::NewTopic draw_table_topic(std::string name, SimRandom& random) {
    client::NewTopic topic{std::move(name), static_cast<std::int32_t>(random.between(1, 3)), 3};
    const auto set = [&topic](const char* key, const auto& value) {
        topic.configs.emplace_back(key, fmt::to_string(value));
    };
    set("moldau.table.mode", "bytes");
    set("moldau.table.interval.ms", random.between(100, 4'000));
    if (random.chance(300)) set("moldau.table.partitioning", random.coin() ? "none" : "hour");
    if (random.chance(300)) set("moldau.table.properties", "history.expire.max-snapshot-age-ms=2000");
    if (random.chance(300)) set("moldau.table.key.mode", "text");
    set("internal.segment.bytes", random.between(1'000, 4'000));
    if (random.chance(300)) {
        set("cleanup.policy", "compact");
        set("delete.retention.ms", random.between(0, 2'000));
        return topic;
    }
    set("retention.ms", random.between(500, 3'000));
    if (random.coin()) return topic;
    set("remote.storage.enable", "true");
    set("local.retention.ms", random.between(1, 500));
    return topic;
}

/// Reports rows that must not be there. Returns what the table still lacks.
std::string compare_table(Stage& stage, const TopicLedger& topic) {
    Result<TableRows> rows = stage.lake->read(topic.name);
    if (!rows) return stage.expect(rows.error().message), "";
    std::string missing;
    std::int64_t certain_tombstones = 0;
    std::int64_t possible_tombstones = 0;
    for (const PartitionLedger& partition : topic.partitions) {
        for (const auto& [serial, entry] : partition.entries) {
            const bool is_required = entry.is_certain() && entry.fate == Fate::committed;
            const unsigned allowed = entry.fate == Fate::aborted_or_open ? 0 : 1;
            const unsigned found = rows->values[serial];
            rows->count -= found;
            certain_tombstones += !entry.value && is_required ? 1 : 0;
            possible_tombstones += entry.value ? 0 : allowed;
            if (found > allowed)
                stage.expect(fmt::format("table {} has record {} {} times", topic.name, serial, found));
            if (found == 0 && entry.value && is_required)
                missing = fmt::format("table {} lacks record {} at offset {}", topic.name, serial, entry.offset);
        }
    }
    if (rows->count > possible_tombstones)
        stage.expect(fmt::format("table {} has {} further rows for {} tombstones", topic.name, rows->count,
                                 possible_tombstones));
    if (missing.empty() && rows->count < certain_tombstones)
        return fmt::format("table {} lacks tombstones", topic.name);
    return missing;
}

/// Fails unless the table is reported as well, and retention has deleted what the table has.
Task<Outcome<>> check_table_state(Stage& stage, client::Session& session, const TopicLedger& topic) {
    CLI_CO_CHECK(co_await session.refresh(std::vector{topic.name}));
    CLI_CO_TRY(tables, co_await client::fetch_tables(session, topic.name));
    if (tables.size() != 1) co_return client::failed(client::FailureKind::other, "no table");
    if (tables[0].report.state != client::table_state::running || tables[0].lag() != 0) {
        Json status;
        co_return client::failed(client::FailureKind::other, client::write_table_status(status, tables[0]).take());
    }
    const client::TableReport& report = tables[0].report;
    if (report.skipped_offsets > 0) stage.expect(fmt::format("table {} skips the {}", topic.name, report.last_gap));
    if (topic.has("cleanup.policy", "compact")) co_return Outcome<>();
    client::Outage outage(session.shard());
    for (const auto& [index, next] : report.offsets) {
        const std::vector indexes{index};
        CLI_CO_TRY(starts,
                   co_await client::list_offsets(session, topic.name, indexes, client::earliest_offset, false, outage));
        // The last segment of a tiered topic may stay, and holds fewer records than this.
        if (next - starts.at(index) > 150)
            co_return client::failed(client::FailureKind::other, fmt::format("{} still holds records", topic.name));
    }
    co_return Outcome<>();
}

}  // namespace

Task<> operate_tables(Stage& stage, runtime::World world) {
    Desk desk(stage, world);
    SimRandom random = stage.simulation.split("tables");
    desk.begin_step("create");
    co_await desk.settle();
    for (std::uint64_t number = random.between(1, 3); number > 0; --number) {
        const client::NewTopic topic = draw_table_topic(fmt::format("topic{}", number), random);
        co_await desk.insist([&] { return desk.try_to_create(topic); });
        co_await desk.settle();
        desk.take_changes(desk.enter(topic.name, stage.now()));
    }

    desk.begin_step("faults");
    stage.faults->begin();
    stage.lake->begin_faults();
    co_await desk.sleep(random.duration(15s, 60s));

    desk.begin_step("compare");
    stage.are_writers_stopped = true;
    desk.strike(1ms, [&stage] { stage.faults->heal(); });
    stage.lake->heal();
    co_await desk.settle();
    for (const auto& [id, topic] : stage.ledger.topics) {
        co_await desk.await([&topic] { return topic.requests > 0 ? "a writer waits" : ""; });
        co_await desk.insist([&] { return check_table_state(stage, desk.session(), topic); });
        for (std::string missing = compare_table(stage, topic); !missing.empty();
             missing = compare_table(stage, topic)) {
            stage.activity = missing;
            co_await desk.sleep(2s);
        }
    }
    stage.is_done = true;
}

}  // namespace moldau::sim
