#include "sandbox/settings.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/number.h>
#include <moldau/config/config_def.h>

namespace moldau::cli {
namespace {

// docs/reference/sandbox.md gives the reason for each setting. None lets a node accept what others reject.
constexpr std::pair<const char*, const char*> short_delays[] = {
    {"broker.heartbeat.interval.ms", "500"},
    {"broker.session.timeout.ms", "3000"},
    {"group.consumer.assignment.interval.ms", "0"},
    {"group.initial.rebalance.delay.ms", "0"},
    {"group.share.assignment.interval.ms", "0"},
    {"group.streams.assignment.interval.ms", "0"},
    {"group.streams.initial.rebalance.delay.ms", "0"},
    {"log.cleaner.backoff.ms", "1000"},
    {"log.initial.task.delay.ms", "0"},
    {"log.retention.check.interval.ms", "1000"},
    {"log.retention.hours", "-1"},
    {"transaction.abort.timed.out.transaction.cleanup.interval.ms", "1000"},
};

std::string sandbox_address(std::uint16_t port) {
    return port == 0 ? "" : fmt::format("{}:{}", sandbox_host, port);
}

void set_replication(int nodes, Properties& settings) {
    const int replicas = std::min(nodes, 3);
    for (const char* key :
         {"default.replication.factor", "offsets.topic.replication.factor",
          "share.coordinator.state.topic.replication.factor", "transaction.state.log.replication.factor"})
        settings[key] = fmt::to_string(replicas);
    for (const char* key :
         {"min.insync.replicas", "share.coordinator.state.topic.min.isr", "transaction.state.log.min.isr"})
        settings[key] = replicas < 3 ? "1" : "2";
    for (const char* key : {"offsets.topic.num.partitions", "share.coordinator.state.topic.num.partitions",
                            "transaction.state.log.num.partitions"})
        settings[key] = fmt::to_string(nodes);
}

void set_addresses(const SandboxRun& asked, const SandboxState& state, const SandboxNode& node, Properties& settings) {
    std::string listeners =
        fmt::format("{}://{}", state.is_secure ? "SASL_SSL" : "PLAINTEXT", sandbox_address(node.port));
    if (node.controller_port != 0) listeners += ",CONTROLLER://" + sandbox_address(node.controller_port);
    settings["listeners"] = listeners;
    settings.erase("advertised.listeners");
    settings["controller.listener.names"] = "CONTROLLER";
    // A dynamic quorum stores its addresses, so it could not start again on other ports.
    std::vector<std::string> controllers;
    for (const SandboxNode& each : state.nodes)
        if (each.controller_port != 0)
            controllers.push_back((asked.has_fixed_ports ? "" : fmt::format("{}@", each.id)) +
                                  sandbox_address(each.controller_port));
    settings.erase("controller.quorum.bootstrap.servers");
    settings[asked.has_fixed_ports ? "controller.quorum.bootstrap.servers" : "controller.quorum.voters"] =
        fmt::to_string(fmt::join(controllers, ","));
    for (const auto& [key, port] : {std::pair("moldau.http.listener", node.metrics_port),
                                    {"moldau.registry.listener", node.registry_port},
                                    {"moldau.console.listener", node.console_port}})
        if (port != 0) settings[key] = sandbox_address(port);
}

}  // namespace

Properties sandbox_settings(const SandboxRun& asked, const SandboxState& state, const SandboxNode& node,
                            Properties secured) {
    Properties settings = std::move(secured);
    settings["node.id"] = fmt::to_string(node.id);
    settings["process.roles"] = node.controller_port != 0 ? "broker,controller" : "broker";
    settings["log.dirs"] = state.file_of(node.id, "");
    if (asked.nodes > 1) settings["broker.rack"] = std::string(1, static_cast<char>('a' + (node.id - 1) % 3));
    set_addresses(asked, state, node, settings);
    set_replication(asked.nodes, settings);
    for (const auto& [key, value] : short_delays) settings[key] = value;
    if (asked.data_directory.empty()) {
        settings["controller.quorum.election.timeout.ms"] = node.id == 1 ? "20" : "250";
        settings["moldau.durability"] = "page-cache";
        settings["moldau.shards"] = "1";
    }
    for (const auto& [key, value] : asked.overrides) settings[key] = value;
    return settings;
}

bool sandbox_rebalances_leaders(const SandboxRun& asked) {
    return metadata::parse_boolean(property_of(asked.overrides, "auto.leader.rebalance.enable", "true"));
}

Result<> check_sandbox_overrides(const SandboxRun& asked) {
    constexpr std::string_view of_ports = "the sandbox chooses the ports; --port and --fixed-ports change them";
    constexpr std::string_view of_roles = "the sandbox sets this for each node; --nodes changes their number";
    constexpr std::string_view of_data = "--data-dir chooses the place of the data";
    constexpr std::pair<std::string_view, std::string_view> owned[] = {
        {"broker.id", of_roles},
        {"controller.listener.names", of_ports},
        {"controller.quorum.bootstrap.servers", of_ports},
        {"controller.quorum.voters", of_ports},
        {"listeners", of_ports},
        {"log.dir", of_data},
        {"log.dirs", of_data},
        {"metadata.log.dir", of_data},
        {"moldau.console.listener", of_ports},
        {"moldau.http.listener", of_ports},
        {"moldau.registry.listener", of_ports},
        {"node.id", of_roles},
        {"process.roles", of_roles},
    };
    for (const auto& [key, reason] : owned)
        if (asked.overrides.contains(key)) return fail(Errc::invalid, fmt::format("--override {}: {}", key, reason));
    for (const char* key : {"offsets.topic.replication.factor", "transaction.state.log.replication.factor"})
        if (parse_number<int>(property_of(asked.overrides, key)).value_or(0) > asked.nodes)
            return fail(Errc::invalid,
                        fmt::format("--override {}: this value needs more nodes; add them with --nodes", key));
    if (asked.nodes > 1 && asked.overrides.contains("advertised.listeners"))
        return fail(Errc::invalid, "--override advertised.listeners: all nodes would have one address; use one node");
    return {};
}

}  // namespace moldau::cli
