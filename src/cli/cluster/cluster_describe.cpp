#include <moldau/base/json.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/quorum.h>
#include <moldau/runtime/endpoint_text.h>

#include "../commands.h"
#include "output/table.h"

namespace moldau::cli {

namespace {

/// Returns the quorum, or nothing after a note why: the brokers are worth showing without it.
runtime::Task<std::optional<Quorum>> fetch_quorum_or_note(const Context& context) {
    Outcome<Quorum> quorum = co_await fetch_quorum(context.session);
    if (quorum) co_return std::move(*quorum);
    context.note("moldau: the controllers are not shown: {}", quorum.error().message);
    co_return std::nullopt;
}

std::string controller_address(const QuorumReplica* replica) {
    if (replica == nullptr || replica->listeners.empty()) return "-";
    const raft::Endpoint& listener = replica->listeners.front();
    return runtime::to_text({listener.host, listener.port});
}

std::string role_in_quorum(const QuorumReplica* replica) {
    if (replica == nullptr) return "-";
    return fmt::format("{}{}", replica->role, replica->is_silent() ? ", silent" : "");
}

std::string lag_text(const QuorumReplica* replica) {
    return replica == nullptr ? "-" : std::to_string(replica->lag);
}

std::string report_of(const RegisteredBrokers& brokers, const std::optional<Quorum>& quorum) {
    Table table({{"NODE", Align::right},
                 {"ADDRESS"},
                 {"RACK"},
                 {"STATE"},
                 {"ROLES"},
                 {"CONTROLLER ADDRESS"},
                 {"QUORUM"},
                 {"LAG", Align::right}});
    for (const auto& [id, broker] : brokers.by_id) {
        const QuorumReplica* replica = quorum ? quorum->find(id) : nullptr;
        const bool is_controller = replica != nullptr && replica->is_controller();
        const std::string_view roles = !quorum ? "-" : is_controller ? "broker,controller" : "broker";
        table.add({std::to_string(id.value()), to_text(broker.endpoint), broker.rack.value_or("-"),
                   broker.is_fenced ? "fenced" : "active", std::string(roles), controller_address(replica),
                   role_in_quorum(replica), lag_text(replica)});
    }
    std::string controller = "unknown";
    if (quorum) {
        controller = fmt::format("{}", quorum->leader);
        for (const QuorumReplica& replica : quorum->replicas) {
            // The leader remembers for minutes brokers that were unregistered, and former directories.
            const bool is_gone =
                (replica.is_silent() && !replica.is_controller()) || quorum->find(replica.node) != &replica;
            if (brokers.by_id.contains(replica.node) || is_gone) continue;
            table.add({std::to_string(replica.node.value()), "-", "-", replica.is_silent() ? "silent" : "active",
                       replica.is_controller() ? "controller" : "-", controller_address(&replica),
                       role_in_quorum(&replica), lag_text(&replica)});
        }
    }
    return fmt::format("Cluster: {}\nActive controller: {}\n\n{}", brokers.cluster_id, controller, table.text());
}

std::string json_of(const RegisteredBrokers& brokers, const std::optional<Quorum>& quorum) {
    Json json;
    json.begin_object().field("cluster_id", brokers.cluster_id).key("brokers").begin_array();
    for (const auto& [id, broker] : brokers.by_id)
        json.begin_object()
            .field("id", id.value())
            .field("host", broker.endpoint.host)
            .field("port", broker.endpoint.port)
            .field("rack", broker.rack)
            .field("fenced", broker.is_fenced)
            .end_object();
    json.end_array().key("quorum");
    if (quorum) {
        write(json, *quorum);
    } else {
        json.null();
    }
    return json.end_object().take() + "\n";
}

}  // namespace

CommandTask run_command(const Context& context, const ClusterDescribe&) {
    CLI_CO_TRY(brokers, co_await fetch_brokers(context.session));
    const std::optional<Quorum> quorum = co_await fetch_quorum_or_note(context);
    context.print(context.json() ? json_of(brokers, quorum) : report_of(brokers, quorum));
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
