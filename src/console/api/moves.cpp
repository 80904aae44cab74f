// Shows, plans, starts and cancels moves of replicas.

#include <moldau/client/admin/cluster_layout.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/move_requests.h>
#include <moldau/client/admin/planner.h>
#include <moldau/client/admin/throttle.h>

#include "api/log_figures.h"
#include "api/routes.h"
#include "responses.h"

namespace moldau::console {
namespace {

using client::MoveTargets;

Json& write_move(Json& json, const client::TopicPartition& partition, const client::Move& move) {
    write_partition(json, partition).array_field("from", move.from).array_field("to", move.to);
    return json.field("bytes", move.size_bytes * static_cast<std::int64_t>(move.added().size()));
}

client::BrokerIds brokers_of(Input& input, std::string_view name) {
    client::BrokerIds brokers;
    for (const std::int32_t id : input.indexes(name)) brokers.emplace_back(id);
    return brokers;
}

MoveTargets move_targets_of(Input& input) {
    MoveTargets targets;
    for (Input& move : input.objects("moves"))
        targets[{move.text("topic"), move.index("partition")}] = brokers_of(move, "to");
    return targets;
}

client::Outcome<client::Moves> planned_moves(const client::Layout& layout, const client::PlanGoals& goals) {
    for (const auto& [id, broker] : layout.brokers)
        if (goals.evens_replicas && broker.state == client::LayoutBroker::State::stopped)
            return client::failed(client::FailureKind::other,
                                  fmt::format("broker {} is not running; start it first", id));
    Result<client::Moves> moves = client::plan_moves(layout, goals);
    if (!moves) return client::failed(client::FailureKind::other, moves.error().message);
    return std::move(*moves);
}

/// Writes each broker's replicas and leaders before and after the moves.
void write_effects(Json& json, const client::Layout& layout, const client::Moves& moves) {
    struct Load {
        std::size_t replicas = 0;
        std::size_t leaders = 0;
    };
    std::map<NodeId, Load> before;
    std::map<NodeId, Load> after;
    const auto count = [](std::map<NodeId, Load>& loads, const client::BrokerIds& replicas) {
        for (const NodeId id : replicas) ++loads[id].replicas;
        if (!replicas.empty()) ++loads[replicas.front()].leaders;
    };
    for (const client::LayoutPartition& partition : layout.partitions) {
        const auto move = moves.find(partition.name);
        count(before, partition.replicas);
        count(after, move == moves.end() ? partition.replicas : move->second.to);
    }
    json.key("brokers").begin_array();
    for (const auto& [id, broker] : layout.brokers) {
        json.begin_object().field("id", id.value());
        json.field("replicas", before[id].replicas).field("new_replicas", after[id].replicas);
        json.field("leaders", before[id].leaders).field("new_leaders", after[id].leaders).end_object();
    }
    json.end_array();
}

client::Outcome<http::Response> response_of(const client::PartitionRefusals& refusals, protocol::ErrorCode harmless) {
    for (const auto& [name, refusal] : refusals)
        if (refusal.error != harmless) return std::unexpected(refusal.failure);
    return done_response();
}

/// Returns the partitions that are led by another broker than their first replica, although that is in sync.
client::TopicPartitionSet misled_partitions(const client::ClusterInfo& cluster) {
    client::TopicPartitionSet misled;
    for (const auto& [name, topic] : cluster.topics)
        for (const auto& [index, info] : topic.partitions)
            if (!info.replicas.empty() && info.leader != info.replicas.front() &&
                std::ranges::count(info.isr, info.replicas.front()) > 0)
                misled.insert({name, index});
    return misled;
}

/// Requires: the session knows the brokers.
runtime::Task<std::optional<std::string>> read_throttle(client::Session& session) {
    if (session.cluster().brokers.empty()) co_return std::nullopt;
    const client::ConfigEntity broker{client::ConfigEntity::Kind::broker,
                                      fmt::to_string(session.cluster().brokers.begin()->first)};
    const std::vector<std::string> keys{"leader.replication.throttled.rate"};
    const auto entries = co_await client::fetch_configs(session, broker, keys);
    co_return entries && !entries->empty() && entries->front().source == "broker" ? entries->front().value
                                                                                  : std::nullopt;
}

}  // namespace

Reply get_moves(Call& call) {
    client::Session& session = call.session;
    MOLDAU_CO_TRY(running, co_await client::fetch_running_moves(session));
    MOLDAU_CO_TRY(missing, co_await client::fetch_missing_bytes(session, running));
    MOLDAU_CO_CHECK(co_await session.refresh(std::nullopt));
    client::TopicPartitionSet moving;
    for (const auto& [name, move] : running) moving.insert(name);
    PartitionSizes sizes;
    if (auto read = co_await read_sizes(session, moving)) sizes = std::move(*read);
    client::TopicPartitionSet misled = misled_partitions(session.cluster());
    std::erase_if(misled, [&running](const auto& name) { return running.contains(name); });
    const std::optional<std::string> throttle = co_await read_throttle(session);
    Json json;
    json.begin_object().field("misled", misled.size()).field("throttle", throttle);
    json.key("moves").begin_array();
    for (auto& [name, move] : running) {
        move.size_bytes = sizes[name];
        write_move(json.begin_object(), name, move).field("missing_bytes", missing[name]).end_object();
    }
    co_return json_response(json.end_array().end_object());
}

Reply plan_moves(Call& call) {
    enum Goal : std::uint8_t { balance, drain, replication, given };
    const auto goal = static_cast<Goal>(call.input.choice("goal", {"balance", "drain", "replication", "given"}));
    client::PlanGoals goals{.evens_replicas = goal == balance, .evens_leaders = goal == balance || goal == drain};
    if (goal == drain) goals.leaving.emplace(call.input.index("broker"));
    if (goal == replication)
        goals.replication_factors[call.input.text("topic")] =
            static_cast<std::size_t>(call.input.integer("replicas", 1, 32767));
    const MoveTargets targets = move_targets_of(call.input);
    MOLDAU_CO_CHECK(call.input.check());
    MOLDAU_CO_TRY(cluster, co_await client::fetch_layout(call.session));
    MOLDAU_CO_TRY(
        moves, goal == given ? client::moves_to(cluster.layout, targets, false) : planned_moves(cluster.layout, goals));
    Json json;
    json.begin_object().key("moves").begin_array();
    for (const auto& [name, move] : moves) write_move(json.begin_object(), name, move).end_object();
    write_effects(json.end_array(), cluster.layout, moves);
    co_return json_response(json.end_object());
}

Reply start_moves(Call& call) {
    client::Session& session = call.session;
    const MoveTargets targets = move_targets_of(call.input);
    const bool allows_fewer_replicas = call.input.flag("fewer_replicas");
    const auto throttle = call.input.optional_integer("throttle", 1, Input::max_int64);
    MOLDAU_CO_CHECK(call.input.check());
    MOLDAU_CO_TRY(cluster, co_await client::fetch_layout(session));
    MOLDAU_CO_TRY(planned, client::moves_to(cluster.layout, targets, allows_fewer_replicas));
    const client::Moves all = client::with_running(planned, cluster.running);
    if (throttle) MOLDAU_CO_CHECK(co_await client::throttle_moves(session, all, static_cast<std::size_t>(*throttle)));
    const auto refusals = co_await client::change_moves(session, planned, client::MoveChange::start);
    if (refusals) co_return response_of(*refusals, protocol::ErrorCode::none);
    if (throttle) static_cast<void>(co_await client::remove_throttles(session, all));  // running moves keep theirs
    co_return std::unexpected(refusals.error());
}

/// Cancels the listed moves, or all.
Reply cancel_moves(Call& call) {
    const MoveTargets named = move_targets_of(call.input);
    MOLDAU_CO_CHECK(call.input.check());
    MOLDAU_CO_TRY(moves, co_await client::fetch_running_moves(call.session));
    if (!named.empty()) std::erase_if(moves, [&named](const auto& each) { return !named.contains(each.first); });
    MOLDAU_CO_TRY(refusals, co_await client::change_moves(call.session, moves, client::MoveChange::cancel));
    MOLDAU_CO_CHECK(co_await client::remove_throttles(call.session, moves));
    co_return response_of(refusals, protocol::ErrorCode::no_reassignment_in_progress);
}

/// Removes the throttles of moves that have ended, and elects the preferred leaders.
Reply finish_moves(Call& call) {
    MOLDAU_CO_CHECK(co_await client::remove_throttles(call.session, {}));
    MOLDAU_CO_CHECK(co_await call.session.refresh(std::nullopt));
    const client::TopicPartitionSet misled = misled_partitions(call.session.cluster());
    MOLDAU_CO_TRY(refusals, co_await client::elect_leaders(call.session, misled, client::Election::preferred));
    co_return response_of(refusals, protocol::ErrorCode::election_not_needed);
}

}  // namespace moldau::console
