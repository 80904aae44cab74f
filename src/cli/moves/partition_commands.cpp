// `moldau partition`: moves and elections that the user spells out.

#include <algorithm>

#include <moldau/base/json.h>
#include <moldau/client/admin/disk_moves.h>
#include <moldau/client/admin/move_requests.h>
#include <moldau/client/admin/planner.h>
#include <moldau/client/admin/throttle.h>

#include "moves/commands.h"
#include "moves/move_file.h"
#include "moves/move_watch.h"
#include "moves/mover.h"
#include "output/progress.h"
#include "output/table.h"
#include "topics/selection.h"

namespace moldau::cli {

using protocol::ErrorCode;
using runtime::Task;

namespace {

using Targets = MoveTargets;

Task<Outcome<Targets>> read_targets(OnlineWorld& world, std::string path) {
    constexpr std::uint64_t max_file_bytes = std::uint64_t{256} << 20;
    const Result<Bytes> content = co_await runtime::run_blocking(world.disk, world.shard, [&disk = world.disk, path] {
        return runtime::read_whole(disk, path, max_file_bytes);
    });
    if (!content) co_return std::unexpected(failure_of(content.error()));
    auto targets = parse_move_file(text_of(*content));
    if (!targets) co_return std::unexpected(failure_of(std::move(targets).error().within(path)));
    co_return std::move(*targets);
}

Task<Outcome<Targets>> find_targets(const Context& context, const PartitionMove& asked, const Layout& layout) {
    if (!asked.file.empty()) co_return co_await read_targets(context.world, asked.file);
    CLI_CO_TRY(names, co_await find_partitions(context.session, asked.filters, InternalTopics::included));
    Targets targets;
    for (const TopicPartition& name : names) {
        const LayoutPartition* partition = layout.find(name);
        BrokerIds& replicas = targets[name] = asked.replicas;
        if (partition == nullptr || !replicas.empty()) continue;
        replicas = partition->replicas;
        std::ranges::replace(replicas, asked.from, asked.to);
    }
    co_return targets;
}

/// Reports the refusals other than `ignored`, and fails if there are any.
Outcome<> report_refusals(const Context& context, const PartitionRefusals& refusals, ErrorCode ignored) {
    std::size_t count = 0;
    FailureKind first_kind = FailureKind::none;
    for (const auto& [name, refusal] : refusals) {
        if (refusal.error == ignored) continue;
        context.report(refusal.failure);
        if (count == 0) first_kind = refusal.failure.code;
        ++count;
    }
    if (count == 0) return {};
    return failed(first_kind, fmt::format("partitions that were left unchanged: {}", count));
}

void print_changed(const Context& context, std::string_view label, const TopicPartitionSet& partitions) {
    Json json;
    json.begin_array();
    for (const auto& [topic, index] : partitions)
        json.begin_object().field("topic", topic).field("partition", index).end_object();
    context.print(context.json() ? json.end_array().take() + "\n" : fmt::format("{}: {}.\n", label, partitions.size()));
}

Task<Outcome<std::vector<DiskMove>>> fetch_disk_moves(Session& session) {
    CLI_CO_TRY(disks, co_await fetch_disks(session));
    co_return running_disk_moves(disks);
}

Task<Outcome<MoveProgress>> poll_disk_moves(Session& session, std::size_t count) {
    CLI_CO_TRY(moves, co_await fetch_disk_moves(session));
    MoveProgress progress{.moves = std::max(count, moves.size()), .running = moves.size()};
    for (const DiskMove& move : moves) progress.missing_bytes += move.missing_bytes;
    co_return progress;
}

/// Removes the throttles of the brokers whose last move between disks has ended.
MoveTask unthrottle_disks(Session& session, std::vector<DiskMove> ended, std::vector<DiskMove> running) {
    std::set<NodeId> brokers;
    for (const DiskMove& move : ended) brokers.insert(move.broker);
    for (const DiskMove& move : running) brokers.erase(move.broker);
    for (const NodeId id : brokers) CLI_CO_CHECK(co_await throttle_disk_moves(session, id, std::nullopt));
    co_return Outcome<>();
}

/// Returns those of `names` that were moving.
Task<Outcome<TopicPartitionSet>> cancel_disk_moves(Session& session, const TopicPartitionSet& names) {
    CLI_CO_TRY(moves, co_await fetch_disk_moves(session));
    std::vector<DiskMove> others;
    TopicPartitionSet cancelled;
    for (const DiskMove& move : moves) {
        if (names.contains(move.name)) {
            CLI_CO_CHECK(co_await move_to_disk(session, move.broker, {move.name}, move.from));
            cancelled.insert(move.name);
        } else {
            others.push_back(move);
        }
    }
    CLI_CO_CHECK(co_await unthrottle_disks(session, moves, others));
    co_return cancelled;
}

}  // namespace

MoveTask run_move_command(const Context& context, const PartitionMove& asked) {
    CLI_CO_TRY(cluster, co_await fetch_layout(context.session));
    CLI_CO_TRY(targets, co_await find_targets(context, asked, cluster.layout));
    CLI_CO_TRY(moves, moves_to(cluster.layout, targets, asked.allows_fewer_replicas));
    show_plan(context, cluster, moves, asked.options);
    if (!asked.options.execute) co_return Outcome<>();
    co_return co_await execute_moves(context, cluster, moves, asked.options);
}

MoveTask run_move_command(const Context& context, const PartitionMoves& asked) {
    CLI_CO_TRY(cluster, co_await fetch_layout(context.session));
    const Moves& running = cluster.running;
    CLI_CO_TRY(missing, co_await fetch_missing_bytes(context.session, running));
    Table table({{"TOPIC"},
                 {"PARTITION", Align::right},
                 {"FROM"},
                 {"TO"},
                 {"SIZE", Align::right},
                 {"STILL TO COPY", Align::right}});
    for (const auto& [name, move] : running)
        table.add({name.topic, std::to_string(name.partition), joined(move.from), joined(move.to),
                   size_text(move.size_bytes), size_text(missing[name])});
    CLI_CO_TRY(within, co_await fetch_disk_moves(context.session));
    for (const DiskMove& move : within)
        table.add({move.name.topic, std::to_string(move.name.partition), fmt::format("{}:{}", move.broker, move.from),
                   fmt::format("{}:{}", move.broker, move.to), size_text(move.size_bytes),
                   size_text(move.missing_bytes)});
    if (table.empty()) context.note("moldau: no partition is moving");
    context.print(context.json() ? move_file_of(running, within) : table.empty() ? "" : table.text());
    if (!asked.waits) co_return Outcome<>();
    if (!within.empty()) {
        CLI_CO_CHECK(co_await watch_moves(
            context, [&] { return poll_disk_moves(context.session, within.size()); }, "The moves go on"));
        CLI_CO_CHECK(co_await unthrottle_disks(context.session, within, {}));
        print_result(context, fmt::format("Moves between disks that have ended: {}.", within.size()));
    }
    co_return co_await finish_moves(context, running);
}

MoveTask run_move_command(const Context& context, const PartitionCancel& asked) {
    CLI_CO_TRY(names, co_await find_partitions(context.session, asked.filters, InternalTopics::included));
    CLI_CO_TRY(moves, co_await fetch_running_moves(context.session));
    std::erase_if(moves, [&names](const auto& each) { return !names.contains(each.first); });
    CLI_CO_TRY(refusals, co_await change_moves(context.session, moves, MoveChange::cancel));
    Outcome<TopicPartitionSet> within = co_await cancel_disk_moves(context.session, names);
    std::erase_if(names, [&](const auto& name) { return !moves.contains(name) || refusals.contains(name); });
    if (within) names.merge(*within);
    // The broker that does not respond may be the reason for the command.
    if (!within) context.note("moldau: any moves between disks go on: {}", within.error().message);
    print_changed(context, "Moves cancelled", names);
    CLI_CO_TRY(was_throttled, co_await remove_throttles(context.session, moves));
    if (was_throttled) print_result(context, "Removed the throttle.");
    co_return report_refusals(context, refusals, ErrorCode::no_reassignment_in_progress);
}

MoveTask run_move_command(const Context& context, const PartitionElect& asked) {
    CLI_CO_TRY(names, co_await find_partitions(context.session, asked.filters, InternalTopics::included));
    const Election election = asked.is_unclean ? Election::unclean : Election::preferred;
    CLI_CO_TRY(refusals, co_await elect_leaders(context.session, names, election));
    std::erase_if(names, [&refusals](const auto& name) { return refusals.contains(name); });
    print_changed(context, "Leaders elected", names);
    const auto needless = std::ranges::count_if(
        refusals, [](const auto& each) { return each.second.error == ErrorCode::election_not_needed; });
    if (needless > 0)
        print_result(context, fmt::format("Partitions that had {} leader already: {}.",
                                          asked.is_unclean ? "a" : "their preferred", needless));
    co_return report_refusals(context, refusals, ErrorCode::election_not_needed);
}

CommandTask run_command(const Context& context, const MoveCommand& asked) {
    const Outcome<> done =
        co_await std::visit([&context](const auto& each) { return run_move_command(context, each); }, asked);
    co_return done ? ExitCode::ok : context.report(done.error());
}

}  // namespace moldau::cli
