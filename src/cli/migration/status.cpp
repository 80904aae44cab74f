#include <algorithm>

#include <moldau/base/json.h>
#include <moldau/client/admin/all_topics.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/configs.h>

#include "migration/commands.h"
#include "migration/findings.h"
#include "output/table.h"

namespace moldau::cli {
namespace {

using runtime::Task;

constexpr std::string_view kafka_program = "Apache Kafka";
constexpr std::string_view moldau_program = "Moldau";
constexpr std::string_view unknown_program = "unknown";

struct NodeStatus {
    std::string roles;
    std::string_view program = unknown_program;
    std::string_view state = "in sync";
    bool is_active_controller = false;
    std::optional<std::string> objection{};  ///< against stopping it now
};
using NodeStatuses = std::map<NodeId, NodeStatus>;

/// Only Moldau describes settings of its own.
Task<std::string_view> identify_program(const Session& origin, NodeId node, std::vector<runtime::Endpoint> endpoints) {
    if (endpoints.empty()) co_return unknown_program;
    const auto session = origin.another({std::move(endpoints), std::chrono::seconds(3)});
    const auto request = configs_request(ConfigEntity::Kind::broker, {fmt::to_string(node)}, {"moldau.durability"});
    const auto answer = co_await session->call(request);
    if (!answer || (*answer)->results.empty() || (*answer)->results.front().error_code != protocol::ErrorCode::none)
        co_return unknown_program;
    co_return (*answer)->results.front().configs.empty() ? kafka_program : moldau_program;
}

std::set<NodeId> find_lagging_brokers(const ClusterInfo& cluster) {
    std::set<NodeId> lagging;
    for (const auto& [name, topic] : cluster.topics)
        for (const auto& [index, partition] : topic.partitions)
            for (const NodeId id : partition.replicas)
                if (std::ranges::count(partition.isr, id) == 0) lagging.insert(id);
    return lagging;
}

Task<Outcome<NodeStatuses>> survey_nodes(const Session& origin) {
    const auto session = origin.another();
    CLI_CO_CHECK(co_await session->open());
    CLI_CO_CHECK(require_broker(*session));
    CLI_CO_TRY(quorum, co_await fetch_quorum(*session));
    CLI_CO_TRY(brokers, co_await fetch_brokers(*session));
    CLI_CO_CHECK(co_await refresh_all_topics(*session));
    const ClusterInfo cluster = session->cluster();
    CLI_CO_TRY(targets, co_await fetch_replication_targets(*session, keys_of(cluster.topics)));

    NodeStatuses nodes;
    const std::set<NodeId> lagging = find_lagging_brokers(cluster);
    for (const auto& [id, broker] : brokers.by_id) {
        NodeStatus& node = nodes[id] = {.roles = "broker"};
        if (lagging.contains(id)) node.state = "catching up";
        if (broker.is_fenced) node.state = "stopped";
        if (!broker.is_fenced) node.program = co_await identify_program(origin, id, {broker.endpoint});
    }
    // Apache Kafka 3 does not list fenced brokers.
    for (const NodeId id : lagging) nodes.try_emplace(id, NodeStatus{.roles = "broker", .state = "stopped"});
    for (const QuorumReplica& voter : quorum.replicas) {
        if (!voter.is_voter()) continue;
        NodeStatus& node = nodes[voter.node];
        const bool is_broker = !node.roles.empty();
        node.roles += is_broker ? ",controller" : "controller";
        node.is_active_controller = voter.node == quorum.leader;
        if (voter.is_silent() && !node.is_active_controller) node.state = "stopped";
        if (is_broker || node.state == "stopped") continue;
        std::vector<runtime::Endpoint> endpoints;
        for (const raft::Endpoint& listener : voter.listeners) endpoints.push_back({listener.host, listener.port});
        node.program = co_await identify_program(origin, voter.node, std::move(endpoints));
    }
    const auto unready = std::ranges::find_if(nodes, [](const auto& each) { return each.second.state != "in sync"; });
    for (auto& [id, node] : nodes) {
        node.objection = reason_to_keep_running(id, cluster, targets, quorum);
        if (unready != nodes.end() && node.state != "stopped")
            node.objection = fmt::format("node {} is {}", unready->first, unready->second.state);
    }
    co_return nodes;
}

bool may_go_on(const NodeStatuses& nodes, std::optional<NodeId> chosen) {
    if (chosen) return nodes.contains(*chosen) && !nodes.at(*chosen).objection;
    return std::ranges::none_of(nodes, [](const auto& each) { return each.second.objection.has_value(); });
}

std::string status_text(const NodeStatuses& nodes) {
    Table table({{"NODE", Align::right}, {"ROLES"}, {"RUNS"}, {"STATE"}, {"MAY STOP"}});
    std::size_t moved = 0;
    for (const auto& [id, node] : nodes) {
        table.add({fmt::to_string(id), node.roles + (node.is_active_controller ? " (active)" : ""),
                   std::string(node.program), std::string(node.state),
                   node.objection ? "no: " + *node.objection : "yes"});
        if (node.program == moldau_program) ++moved;
    }
    return fmt::format("{}\nNodes that run Moldau: {} of {}.\n", table.text(), moved, nodes.size());
}

std::string status_json(const NodeStatuses& nodes) {
    Json json;
    json.begin_array();
    for (const auto& [id, node] : nodes) {
        json.begin_object().field("node", id.value()).field("roles", node.roles).field("runs", node.program);
        json.field("active_controller", node.is_active_controller).field("state", node.state);
        json.field("may_stop", !node.objection).field("reason", node.objection).end_object();
    }
    return json.end_array().take() + "\n";
}

}  // namespace

CommandTask run_command(const Context& context, const MigrateStatus& asked) {
    runtime::Shard& shard = context.session.shard();
    const runtime::TimePoint deadline = runtime::after(shard.now(), asked.wait.value_or(runtime::Duration(0)));
    while (true) {
        const Outcome<NodeStatuses> nodes = co_await survey_nodes(context.session);
        const bool is_last = shard.now() >= deadline;
        if (!nodes && is_last) co_return context.report(nodes.error());
        if (nodes && asked.node && !nodes->contains(*asked.node))
            co_return failed(FailureKind::not_found, fmt::format("there is no node {}", *asked.node));
        if (nodes && (is_last || may_go_on(*nodes, asked.node))) {
            context.print(context.json() ? status_json(*nodes) : status_text(*nodes));
            co_return may_go_on(*nodes, asked.node) ? ExitCode::ok : ExitCode::failed;
        }
        co_await runtime::sleep_until(shard, runtime::after(shard.now(), std::chrono::seconds(1)));
    }
}

}  // namespace moldau::cli
