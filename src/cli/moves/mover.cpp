#include "moves/mover.h"

#include <algorithm>

#include <moldau/base/plural.h>
#include <moldau/client/admin/move_requests.h>
#include <moldau/client/admin/throttle.h>

#include "moves/move_file.h"
#include "moves/move_watch.h"
#include "moves/plan_text.h"

namespace moldau::cli {

using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr runtime::Duration diversion_poll_interval = std::chrono::milliseconds(100);
constexpr std::string_view how_to_continue =
    "The moves go on, with their throttle. Run the command again to finish; 'moldau partition cancel --all' cancels "
    "them";

Task<Outcome<MoveProgress>> poll_reassignments(Session& session, const Moves& moves) {
    CLI_CO_TRY(running, co_await fetch_running_moves(session));
    std::erase_if(running, [&moves](const auto& each) { return !moves.contains(each.first); });
    MoveProgress progress{.moves = moves.size(), .running = running.size()};
    if (running.empty()) co_return progress;
    CLI_CO_TRY(missing, co_await fetch_missing_bytes(session, running));
    std::set<NodeId> stopped;
    for (const auto& [name, move] : running) {
        progress.missing_bytes += missing[name];
        for (const NodeId id : move.added())
            if (!session.cluster().brokers.contains(id)) stopped.insert(id);
    }
    progress.stopped.assign(stopped.begin(), stopped.end());
    co_return progress;
}

/// Returns the partitions whose replicas differ from the plan, after the metadata has had time to follow.
Task<Outcome<TopicPartitionSet>> find_diverted(Session& session, const Moves& moves) {
    const runtime::TimePoint deadline = runtime::after(session.shard().now(), std::chrono::seconds(5));
    while (true) {
        CLI_CO_CHECK(co_await session.refresh(topics_of(moves)));
        TopicPartitionSet diverted;
        for (const auto& [name, move] : moves)
            if (const PartitionInfo* info = session.find_partition(name); info != nullptr && info->replicas != move.to)
                diverted.insert(name);
        if (diverted.empty() || session.shard().now() >= deadline) co_return diverted;
        co_await runtime::sleep_until(session.shard(), runtime::after(session.shard().now(), diversion_poll_interval));
    }
}

}  // namespace

void print_result(const Context& context, const std::string& line) {
    context.json() ? context.note("{}", line) : context.print(line + "\n");
}

void show_plan(const Context& context, const ClusterLayout& cluster, const Moves& planned, const MoveOptions& options,
               const std::string& effects) {
    const Moves moves = with_running(planned, cluster.running);
    context.print(context.json() ? move_file_of(moves) : plan_text(cluster.layout, moves));
    if (!cluster.running.empty())
        print_result(context, fmt::format("Moves that are running already: {}.", cluster.running.size()));
    if (!effects.empty()) print_result(context, effects);
    if (!options.execute && (!planned.empty() || !effects.empty()))
        context.note("moldau: nothing was changed; --execute carries out the plan");
}

Task<Outcome<>> execute_moves(const Context& context, const ClusterLayout& cluster, const Moves& planned,
                              const MoveOptions& options) {
    Session& session = context.session;
    Moves moves = with_running(planned, cluster.running);
    if (options.throttle_bytes) CLI_CO_CHECK(co_await throttle_moves(session, moves, *options.throttle_bytes));
    Outcome<PartitionRefusals> refusals = co_await change_moves(session, planned, MoveChange::start);
    if (!refusals) {
        static_cast<void>(co_await remove_throttles(session, moves));  // running moves keep theirs
        co_return std::unexpected(std::move(refusals).error());
    }
    for (const auto& [name, refusal] : *refusals) moves.erase(name);
    if (options.waits) {
        CLI_CO_CHECK(co_await finish_moves(context, moves));
    } else if (!moves.empty()) {
        print_result(context,
                     "The moves have started. 'moldau partition moves --wait' follows them, removes their throttle "
                     "and elects the new leaders.");
    }
    if (refusals->empty()) co_return Outcome<>();
    const Failure& first = refusals->begin()->second.failure;
    co_return failed(first.code, fmt::format("{} rejected; the first is {}",
                                             counted(refusals->size(), "move was", "moves were"), first.message));
}

Task<Outcome<>> finish_moves(const Context& context, const Moves& moves) {
    Session& session = context.session;
    if (!moves.empty())
        CLI_CO_CHECK(
            co_await watch_moves(context, [&] { return poll_reassignments(session, moves); }, how_to_continue));
    CLI_CO_TRY(diverted, co_await find_diverted(session, moves));
    TopicPartitionSet misled;
    for (const auto& [name, move] : moves)
        if (session.has_partition(name) && session.leader_of(name.topic, name.partition) != move.to.front())
            misled.insert(name);
    CLI_CO_TRY(was_throttled, co_await remove_throttles(session, moves));
    // A preferred leader that is not in sync now is elected later by the controller.
    CLI_CO_CHECK(co_await elect_leaders(session, misled, Election::preferred));
    if (!moves.empty()) print_result(context, fmt::format("Moves completed: {}.", moves.size() - diverted.size()));
    if (was_throttled) print_result(context, "Removed the throttle.");
    if (diverted.empty()) co_return Outcome<>();
    co_return failed(FailureKind::other,
                     fmt::format("{} cancelled or changed meanwhile, such as {}",
                                 counted(diverted.size(), "move was", "moves were"), to_text(*diverted.begin())));
}

}  // namespace moldau::cli
