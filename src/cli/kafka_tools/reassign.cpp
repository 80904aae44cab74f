// kafka-reassign-partitions. Unlike `moldau partition move`, no action waits for the moves or elects leaders.

#include <algorithm>
#include <ranges>

#include <moldau/base/json.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/cluster_layout.h>
#include <moldau/client/admin/disk_moves.h>
#include <moldau/client/admin/move_requests.h>
#include <moldau/client/admin/planner.h>
#include <moldau/client/admin/throttle.h>

#include "kafka_tools/kafka_text.h"
#include "kafka_tools/replica_directories.h"

namespace moldau::cli {
namespace {

using Assignment = std::map<TopicPartition, BrokerIds>;

const char* plural_ending(std::size_t count) {
    return count == 1 ? "" : "s";
}

std::string moved_names(const Moves& moves) {
    return joined(std::views::keys(moves) | std::views::transform(kafka_name_of));
}

std::vector<std::string> topics_in(const Assignment& assignment) {
    const auto names = std::views::keys(assignment);
    return topics_of(TopicPartitionSet(names.begin(), names.end()));
}

/// Returns no brokers if the session knows no such partition.
BrokerIds current_replicas(const Session& session, const TopicPartition& name) {
    return session.has_partition(name) ? session.topic(name.topic)->partitions.at(name.partition).replicas
                                       : BrokerIds();
}

std::string assignment_json(const Assignment& assignment, const DirectoryStates& directories) {
    Json json;
    json.begin_object().field("version", 1).key("partitions").begin_array();
    for (const auto& [name, replicas] : assignment) {
        json.begin_object().field("topic", name.topic).field("partition", name.partition);
        json.array_field("replicas", replicas).key("log_dirs").begin_array();
        for (const NodeId id : replicas) {
            const auto state = directories.find({id, name});
            json.value(state == directories.end() || state->second.current.empty() ? "any" : state->second.current);
        }
        json.end_array().end_object();
    }
    return json.end_array().end_object().take();
}

/// Returns the file that leads back to `current`, with the log directories.
runtime::Task<Outcome<std::string>> fetch_rollback_json(Session& session, const Assignment& current) {
    std::vector<BrokerReplica> replicas;
    for (const auto& [name, brokers] : current)
        for (const NodeId id : brokers) replicas.push_back({id, name});
    CLI_CO_TRY(directories, co_await fetch_directory_states(session, std::move(replicas)));
    co_return assignment_json(current, directories);
}

/// Restricts the layout to the topics, and plans moves that spread them evenly over the brokers.
Result<Moves> propose_moves(Layout layout, const ReassignGenerate& asked) {
    std::erase_if(layout.partitions, [&asked](const auto& each) { return !asked.topics.contains(each.name.topic); });
    PlanGoals goals{.evens_replicas = true, .evens_leaders = true};
    std::set<bool> have_racks;
    for (auto& [id, broker] : layout.brokers) {
        const bool is_listed = asked.brokers.contains(id);
        if (!asked.uses_racks) broker.rack.clear();
        if (is_listed) have_racks.insert(!broker.rack.empty());
        if (!is_listed) goals.leaving.insert(id);
    }
    if (have_racks.size() > 1)
        return fail(Errc::invalid, "only some of the brokers have a rack; --disable-rack-aware ignores the racks");
    return plan_moves(layout, goals);
}

/// Requires: the session knows the topics.
Outcome<Moves> moves_towards(const Session& session, const Assignment& wanted) {
    Moves moves;
    for (const auto& [name, replicas] : wanted) {
        for (const NodeId id : replicas)
            if (!session.cluster().brokers.contains(id))
                return failed(FailureKind::not_found, fmt::format("broker {} is unknown or not running", id));
        if (const TopicInfo* topic = session.topic(name.topic);
            topic != nullptr && topic->error != protocol::ErrorCode::none)
            return std::unexpected(failure_of(topic->error, fmt::format("topic '{}'", name.topic)));
        if (!session.has_partition(name)) return failed(FailureKind::not_found, "there is no " + to_text(name));
        moves[name] = {current_replicas(session, name), replicas};
    }
    return moves;
}

ToolTask set_tool_throttles(const Context& context, const ReassignExecute& asked, Moves moves) {
    if (asked.throttle_bytes < 0 && asked.directory_throttle_bytes < 0) co_return Outcome<>();
    context.print(
        "Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is "
        "removed.\n");
    if (asked.throttle_bytes >= 0) {
        CLI_CO_CHECK(co_await throttle_moves(context.session, moves, static_cast<std::size_t>(asked.throttle_bytes)));
        context.print(fmt::format("The inter-broker throttle limit was set to {} B/s\n", asked.throttle_bytes));
    }
    if (asked.directory_throttle_bytes < 0) co_return Outcome<>();
    std::set<NodeId> brokers;
    for (const auto& [replica, path] : asked.wanted.directories) brokers.insert(replica.broker);
    for (const NodeId broker : brokers)
        CLI_CO_CHECK(co_await throttle_disk_moves(context.session, broker, asked.directory_throttle_bytes));
    context.print(
        fmt::format("The replica-alter-dir throttle limit was set to {} B/s\n", asked.directory_throttle_bytes));
    co_return Outcome<>();
}

/// Requires: the session knows the brokers.
ToolTask clear_tool_throttles(const Context& context, const Assignment& wanted) {
    const BrokerIds brokers = keys_of(context.session.cluster().brokers);
    const std::vector<std::string> topics = topics_in(wanted);
    context.print(fmt::format("Clearing broker-level throttles on broker{} {}\n", plural_ending(brokers.size()),
                              joined(brokers)));
    for (const NodeId id : brokers) CLI_CO_CHECK(co_await throttle_disk_moves(context.session, id, std::nullopt));
    context.print(
        fmt::format("Clearing topic-level throttles on topic{} {}\n", plural_ending(topics.size()), joined(topics)));
    co_return co_await clear_throttles(context.session, topics);
}

ToolTask change_tool_moves(const Context& context, const Moves& moves, MoveChange change) {
    CLI_CO_TRY(refusals, co_await change_moves(context.session, moves, change));
    for (const auto& [name, refusal] : refusals) context.report(refusal.failure);
    if (refusals.empty()) co_return Outcome<>();
    co_return failed(FailureKind::other, fmt::format("partitions that were left unchanged: {}", refusals.size()));
}

std::string move_status_text(const TopicPartition& name, const BrokerIds& current, const BrokerIds& target,
                             bool is_running) {
    if (is_running || current == target)
        return fmt::format("Reassignment of partition {} is {}.\n", kafka_name_of(name),
                           is_running ? "still in progress" : "completed");
    return fmt::format("There is no active reassignment of partition {}, but replica set is {} rather than {}.\n",
                       kafka_name_of(name), joined(current), joined(target));
}

ToolTask cancel_directory_moves(const Context& context, const ReassignCancel& asked) {
    CLI_CO_TRY(states, co_await fetch_directory_states(context.session, asked.wanted.directories));
    ReplicaDirectories returns;
    for (const auto& [replica, state] : states)
        if (!state.current.empty() && !state.future.empty()) returns[replica] = state.current;
    // Kafka's tool does not end this line either.
    if (returns.empty()) context.print("None of the specified partition moves are active.");
    co_return co_await start_tool_directory_moves(context, std::move(returns), asked.directory_timeout);
}

}  // namespace

ToolTask run_tool(const Context& context, const ReassignGenerate& asked) {
    Session& session = context.session;
    CLI_CO_TRY(cluster, co_await fetch_layout(session));
    for (const std::string& topic : asked.topics)
        if (cluster.layout.find({topic, 0}) == nullptr)
            co_return failed(FailureKind::not_found, fmt::format("there is no topic '{}'", topic));
    for (const NodeId id : asked.brokers)
        if (!session.cluster().brokers.contains(id))
            context.note("moldau: broker {} is not running, so it gets no new replica", id);
    const Result<Moves> moves = propose_moves(cluster.layout, asked);
    if (!moves) co_return std::unexpected(failure_of(moves.error()));
    Assignment current;
    Assignment proposed;
    for (const LayoutPartition& each : cluster.layout.partitions) {
        if (!asked.topics.contains(each.name.topic)) continue;
        current[each.name] = current_replicas(session, each.name);
        proposed[each.name] = moves->contains(each.name) ? moves->at(each.name).to : each.replicas;
    }
    CLI_CO_TRY(rollback, co_await fetch_rollback_json(session, current));
    context.print(
        fmt::format("Current partition replica assignment\n{}\n\nProposed partition reassignment configuration\n{}\n",
                    rollback, assignment_json(proposed, {})));
    co_return Outcome<>();
}

ToolTask run_tool(const Context& context, const ReassignExecute& asked) {
    Session& session = context.session;
    CLI_CO_CHECK(require_broker(session));
    CLI_CO_TRY(running, co_await fetch_running_moves(session));
    if (!running.empty() && !asked.is_additional)
        co_return failed(
            FailureKind::exists,
            "a reassignment is running; add --additional to start this one too, or to change the throttle");
    CLI_CO_CHECK(co_await session.refresh(topics_in(asked.wanted.replicas)));
    CLI_CO_TRY(moves, moves_towards(session, asked.wanted.replicas));
    Assignment current;
    for (const auto& [name, move] : moves) current[name] = move.from;
    CLI_CO_TRY(rollback, co_await fetch_rollback_json(session, current));
    context.print(fmt::format(
        "Current partition replica assignment\n\n{}\n\nSave this to use as the --reassignment-json-file option during "
        "rollback\n",
        rollback));
    CLI_CO_CHECK(co_await set_tool_throttles(context, asked, with_running(moves, running)));
    const MoveChange start = asked.may_change_factor ? MoveChange::start : MoveChange::start_with_same_factor;
    CLI_CO_CHECK(co_await change_tool_moves(context, moves, start));
    context.print(fmt::format("Successfully started partition reassignment{} for {}\n", plural_ending(moves.size()),
                              moved_names(moves)));
    co_return co_await start_tool_directory_moves(context, asked.wanted.directories, asked.directory_timeout);
}

ToolTask run_tool(const Context& context, const ReassignVerify& asked) {
    Session& session = context.session;
    CLI_CO_CHECK(require_broker(session));
    CLI_CO_TRY(running, co_await fetch_running_moves(session));
    CLI_CO_CHECK(co_await session.refresh(topics_in(asked.wanted.replicas)));
    std::string text = "Status of partition reassignment:\n";
    for (const auto& [name, target] : asked.wanted.replicas)
        text += move_status_text(name, current_replicas(session, name), target, running.contains(name));
    CLI_CO_TRY(states, co_await fetch_directory_states(session, asked.wanted.directories));
    Words lines;
    // Moves of other files count too, because they share the brokers' throttles.
    bool is_done = running.empty();
    for (const auto& [replica, state] : states) {
        lines.push_back(directory_status_text(replica, state, asked.wanted.directories.at(replica)));
        is_done = is_done && !state.current.empty() && state.future.empty();
    }
    context.print(fmt::format("{}{}\n", text, fmt::join(lines, "\n")));
    if (!is_done || asked.preserves_throttles) co_return Outcome<>();
    co_return co_await clear_tool_throttles(context, asked.wanted.replicas);
}

ToolTask run_tool(const Context& context, const ReassignCancel& asked) {
    Session& session = context.session;
    CLI_CO_CHECK(co_await connect_to_active_controller(session));
    if (!session.is_at_controller()) {
        CLI_CO_CHECK(co_await session.refresh(std::vector<std::string>()));
    } else if (!asked.preserves_throttles || !asked.wanted.directories.empty()) {
        co_return failed(FailureKind::invalid,
                         "only brokers, not controllers, can change throttles and log directories; use "
                         "--bootstrap-server, or --preserve-throttles and a file without log_dirs");
    }
    CLI_CO_TRY(moves, co_await fetch_running_moves(session));
    std::erase_if(moves, [&asked](const auto& each) { return !asked.wanted.replicas.contains(each.first); });
    CLI_CO_CHECK(co_await change_tool_moves(context, moves, MoveChange::cancel));
    context.print(moves.empty() ? "None of the specified partition reassignments are active.\n"
                                : fmt::format("Successfully cancelled partition reassignment{} for: {}\n",
                                              plural_ending(moves.size()), moved_names(moves)));
    CLI_CO_CHECK(co_await cancel_directory_moves(context, asked));
    if (asked.preserves_throttles) co_return Outcome<>();
    co_return co_await clear_tool_throttles(context, asked.wanted.replicas);
}

ToolTask run_tool(const Context& context, const ReassignList& /*asked*/) {
    CLI_CO_CHECK(co_await connect_to_active_controller(context.session));
    CLI_CO_TRY(running, co_await fetch_reassignments(context.session));
    std::string text = running.empty() ? "No partition reassignments found.\n" : "Current partition reassignments:\n";
    for (const auto& [name, each] : running) {
        text += fmt::format("{}: replicas: {}.", kafka_name_of(name), joined(each.replicas));
        if (!each.adding.empty()) text += fmt::format(" adding: {}.", joined(each.adding));
        if (!each.removing.empty()) text += fmt::format(" removing: {}.", joined(each.removing));
        text += '\n';
    }
    context.print(text);
    co_return Outcome<>();
}

}  // namespace moldau::cli
