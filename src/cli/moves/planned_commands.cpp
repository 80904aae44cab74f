// The commands whose moves come from the planner.

#include <algorithm>

#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/move_requests.h>
#include <moldau/client/admin/planner.h>
#include <moldau/client/admin/quorum.h>
#include <moldau/client/features.h>
#include <moldau/metadata/directories.h>
#include <moldau/metadata/replication_defaults.h>

#include "moves/commands.h"
#include "moves/mover.h"
#include "topics/selection.h"

namespace moldau::cli {

using metadata::min_in_sync_key;
using runtime::Task;

namespace {

constexpr std::size_t safe_replication_factor = metadata::safe_replicas;

Outcome<Moves> make_plan(const Layout& layout, const PlanGoals& goals) {
    Result<Moves> moves = plan_moves(layout, goals);
    if (!moves) return failed(FailureKind::other, moves.error().message);
    return std::move(*moves);
}

Outcome<> check_that_all_run(const Layout& layout) {
    for (const auto& [id, broker] : layout.brokers)
        if (broker.state == LayoutBroker::State::stopped)
            return failed(FailureKind::other,
                          fmt::format("broker {0} does not run. Start it, or remove it with 'moldau "
                                      "cluster decommission {0}'",
                                      id));
    return {};
}

void note_limits(const Context& context, const Layout& layout, const PlanGoals& goals) {
    for (const auto& [id, broker] : layout.brokers)
        if (broker.state == LayoutBroker::State::cordoned)
            context.note(
                "moldau: broker {0} is cordoned and left as it is; 'moldau config alter --broker {0} --delete "
                "cordoned.log.dirs' lets it take replicas",
                id);
    std::set<std::string> unreplicated;
    for (const LayoutPartition& partition : layout.partitions)
        if (partition.replicas.size() == 1 && !goals.replication_factors.contains(partition.name.topic))
            unreplicated.insert(partition.name.topic);
    if (!unreplicated.empty() && layout.brokers.size() >= safe_replication_factor)
        context.note("moldau: topics with a single replica: {}, such as '{}'; --replication-factor 3 gives them more",
                     unreplicated.size(), *unreplicated.begin());
}

/// Returns the cluster's default, the internal topics and those that get more replicas, as far as one replica in sync
/// is enough for them.
Task<Outcome<std::vector<ConfigEntity>>> find_low_min_insync(Session& session, const PlanGoals& goals) {
    std::vector<ConfigEntity> entities{
        {ConfigEntity::Kind::broker, fmt::to_string(session.cluster().brokers.begin()->first)}};
    for (const auto& [name, topic] : session.cluster().topics)
        if (topic.internal || goals.replication_factors.contains(name))
            entities.push_back({ConfigEntity::Kind::topic, name});
    std::vector<ConfigEntity> low;
    for (ConfigEntity& entity : entities) {
        CLI_CO_TRY(entries, co_await fetch_configs(session, entity, {std::string(min_in_sync_key)}));
        if (entries.empty() || entries.front().value != "1") continue;
        if (entity.kind == ConfigEntity::Kind::broker) entity.name.clear();
        if (entity.name.empty() || entries.front().source == "topic") low.push_back(entity);
    }
    co_return low;
}

/// Keeps new topics off the brokers. Clusters before metadata.version 4.3 cannot do that.
Task<Outcome<>> cordon(Session& session, const Layout& layout, const BrokerIds& brokers) {
    CLI_CO_TRY(features, co_await fetch_features(session));
    if (features["metadata.version"].finalized < metadata::metadata_version_with_cordoning) co_return Outcome<>();
    for (const NodeId id : brokers) {
        const auto broker = layout.brokers.find(id);
        if (broker == layout.brokers.end() || broker->second.state != LayoutBroker::State::running) continue;
        const ConfigEntity entity{ConfigEntity::Kind::broker, fmt::to_string(id)};
        CLI_CO_CHECK(co_await change_configs(session, entity, {{"cordoned.log.dirs", "*"}}, {}, false));
    }
    co_return Outcome<>();
}

bool holds_replicas(const Layout& layout, NodeId broker) {
    return std::ranges::any_of(layout.partitions, [broker](const LayoutPartition& partition) {
        return std::ranges::count(partition.replicas, broker) > 0;
    });
}

/// Unregisters the stopped brokers, and tells the user what is left to do.
MoveTask release(const Context& context, const Layout& layout, const BrokerIds& brokers) {
    const Outcome<Quorum> quorum = co_await fetch_quorum(context.session);
    for (const NodeId id : brokers) {
        const auto broker = layout.brokers.find(id);
        const bool is_running = broker != layout.brokers.end() && broker->second.state != LayoutBroker::State::stopped;
        if (broker != layout.brokers.end() && !is_running)
            CLI_CO_CHECK(co_await unregister_broker(context.session, id));
        std::string steps;
        if (const QuorumReplica* replica = quorum ? quorum->find(id) : nullptr; replica && replica->is_voter())
            steps += fmt::format(" It is a controller too: run 'moldau cluster quorum remove-controller {}'.", id);
        if (is_running) steps += fmt::format(" Stop it, then run 'moldau cluster unregister {}'.", id);
        print_result(context, fmt::format("Broker {} has no replicas{}.{}", id,
                                          is_running ? "" : " and is unregistered", steps));
    }
    co_return Outcome<>();
}

}  // namespace

MoveTask run_move_command(const Context& context, const ClusterBalance& asked) {
    Session& session = context.session;
    CLI_CO_TRY(cluster, co_await fetch_layout(session));
    CLI_CO_CHECK(check_that_all_run(cluster.layout));
    PlanGoals goals{.evens_replicas = true, .evens_leaders = true};
    for (const LayoutPartition& partition : cluster.layout.partitions) {
        if (partition.replicas.size() < asked.min_replication_factor)
            goals.replication_factors[partition.name.topic] = asked.min_replication_factor;
    }
    CLI_CO_TRY(moves, make_plan(cluster.layout, goals));
    Outcome<std::vector<ConfigEntity>> raised;
    if (asked.min_replication_factor >= safe_replication_factor) raised = co_await find_low_min_insync(session, goals);
    if (!raised) co_return std::unexpected(raised.error());
    std::vector<std::string> names;
    for (const ConfigEntity& entity : *raised) names.push_back(name_of(entity));
    const std::string effects = names.empty() ? ""
                                              : fmt::format("After the moves, {} will be set to 2 for {}.",
                                                            min_in_sync_key, fmt::join(names, ", "));
    show_plan(context, cluster, moves, asked.options, effects);
    note_limits(context, cluster.layout, goals);
    if (!asked.options.execute) co_return Outcome<>();

    CLI_CO_CHECK(co_await execute_moves(context, cluster, moves, asked.options));
    if (!asked.options.waits) {
        if (!names.empty()) context.note("moldau: to set {}, run the command again without --no-wait", min_in_sync_key);
        co_return Outcome<>();
    }
    // Only now: while a new replica is being copied, the higher minimum would stop producers at Kafka's brokers.
    for (const ConfigEntity& entity : *raised) {
        CLI_CO_CHECK(co_await change_configs(session, entity, {{std::string(min_in_sync_key), "2"}}, {}, false));
        print_result(context, fmt::format("Set {}=2 for {}.", min_in_sync_key, name_of(entity)));
    }
    TopicPartitionSet all;
    for (const LayoutPartition& partition : cluster.layout.partitions) all.insert(partition.name);
    CLI_CO_CHECK(co_await elect_leaders(session, all, Election::preferred));
    co_return Outcome<>();
}

MoveTask run_move_command(const Context& context, const ClusterDecommission& asked) {
    const PlanGoals goals{.leaving = {asked.brokers.begin(), asked.brokers.end()}, .evens_leaders = true};
    CLI_CO_TRY(cluster, co_await fetch_layout(context.session));
    for (const NodeId id : asked.brokers)
        if (!cluster.layout.brokers.contains(id) && !holds_replicas(cluster.layout, id))
            co_return failed(FailureKind::not_found,
                             fmt::format("there is no broker {}; 'moldau cluster describe' shows them", id));
    if (std::ranges::all_of(cluster.layout.brokers,
                            [&](const auto& each) { return goals.leaving.contains(each.first); }))
        co_return failed(FailureKind::other, "no broker would be left");
    // Topics that are created meanwhile may get replicas on the brokers too, which takes another round.
    for (bool is_first = true;; is_first = false) {
        CLI_CO_TRY(moves, make_plan(cluster.layout, goals));
        show_plan(context, cluster, moves, asked.options,
                  is_first ? "A leaving broker that is running will be cordoned, so that it gets no new replicas. "
                             "One that is stopped will be unregistered after the moves."
                           : "");
        if (!asked.options.execute) co_return Outcome<>();
        if (is_first) CLI_CO_CHECK(co_await cordon(context.session, cluster.layout, asked.brokers));
        CLI_CO_CHECK(co_await execute_moves(context, cluster, moves, asked.options));
        if (!asked.options.waits) co_return Outcome<>();
        CLI_CO_TRY(later, co_await fetch_layout(context.session));
        cluster = std::move(later);
        if (cluster.running.empty() &&
            std::ranges::none_of(asked.brokers, [&](NodeId id) { return holds_replicas(cluster.layout, id); }))
            break;
    }
    co_return co_await release(context, cluster.layout, asked.brokers);
}

MoveTask run_move_command(const Context& context, const TopicReplication& asked) {
    CLI_CO_TRY(names, co_await find_topics(context.session, asked.names, InternalTopics::excluded));
    CLI_CO_TRY(cluster, co_await fetch_layout(context.session));
    PlanGoals goals;
    for (const std::string& name : names) {
        if (cluster.layout.find({name, 0}) == nullptr)
            co_return std::unexpected(
                failure_of(protocol::ErrorCode::unknown_topic_or_partition, fmt::format("topic '{}'", name)));
        goals.replication_factors[name] = asked.factor;
    }
    CLI_CO_TRY(moves, make_plan(cluster.layout, goals));
    show_plan(context, cluster, moves, asked.options);
    if (!asked.options.execute) co_return Outcome<>();
    co_return co_await execute_moves(context, cluster, moves, asked.options);
}

}  // namespace moldau::cli
