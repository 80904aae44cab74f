#include "sandbox/ports.h"

#include <fmt/format.h>

namespace moldau::cli {
namespace {

/// `wanted`: 0 takes a free port.
Result<std::uint16_t> reserve_node_port(SandboxPorts& ports, int node, int wanted) {
    auto port = posix::reserve_port({sandbox_host, static_cast<std::uint16_t>(wanted)});
    if (port) return ports.reserved.emplace_back(std::move(*port)).number;
    if (wanted == 0 || port.error().code != Errc::exists) return std::unexpected(std::move(port).error());
    return fail(Errc::exists,
                fmt::format("node {} needs port {}, which is taken; stop the broker or cluster that is already running",
                            node, wanted));
}

/// Returns 0 if the port is taken. Many programs use the fixed ones, and the cluster works without the service.
Result<std::uint16_t> reserve_service_port(SandboxPorts& ports, int node, int wanted, std::string_view service) {
    Result<std::uint16_t> port = reserve_node_port(ports, node, wanted);
    if (port || port.error().code != Errc::exists) return port;
    ports.warnings.push_back(fmt::format("node {} has no {}, because port {} is taken", node, service, wanted));
    return 0;
}

}  // namespace

Result<SandboxPorts> reserve_sandbox_ports(const SandboxRun& asked) {
    SandboxPorts ports;
    const int controllers = asked.nodes < 3 ? 1 : 3;
    for (int id = 1; id <= asked.nodes; ++id) {
        const auto fixed = [&](int first, int step) { return asked.has_fixed_ports ? first + step * (id - 1) : 0; };
        MOLDAU_TRY(port, reserve_node_port(ports, id, id == 1 && asked.port ? *asked.port : fixed(9092, 2)));
        MOLDAU_TRY(controller, id <= controllers ? reserve_node_port(ports, id, fixed(9093, 2)) : 0);
        MOLDAU_TRY(metrics, reserve_node_port(ports, id, fixed(9644, 1)));
        MOLDAU_TRY(console, reserve_service_port(ports, id, fixed(8080, 100), "console"));
        MOLDAU_TRY(registry, reserve_service_port(ports, id, fixed(8081, 100), "registry"));
        ports.nodes.push_back({.id = id,
                               .port = port,
                               .controller_port = controller,
                               .metrics_port = metrics,
                               .registry_port = registry,
                               .console_port = console});
    }
    return ports;
}

}  // namespace moldau::cli
