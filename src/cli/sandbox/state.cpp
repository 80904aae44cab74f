#include "sandbox/state.h"

#include <algorithm>
#include <array>
#include <iomanip>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/version.h>
#include <moldau/runtime/endpoint_text.h>

namespace moldau::cli {

std::string_view name_of(SandboxNode::State state) {
    constexpr std::array<std::string_view, 4> names{"running", "paused", "stopping", "stopped"};
    return names.at(static_cast<std::size_t>(state));
}

std::string SandboxState::file_of(int node, std::string_view suffix) const {
    return fmt::format("{}/node{}{}", directory, node, suffix);
}

std::string SandboxState::security_file(std::string_view name) const {
    return fmt::format("{}/secure/{}", directory, name);
}

std::string SandboxState::client_file_of(std::string_view user) const {
    return is_secure ? security_file(fmt::format("{}.properties", user)) : "";
}

std::string SandboxState::bootstrap_servers() const {
    std::vector<std::string> addresses;
    for (const SandboxNode& node : nodes) addresses.push_back(runtime::to_text(node.address()));
    return fmt::to_string(fmt::join(addresses, ","));
}

std::string SandboxState::url_of(std::uint16_t port) const {
    return port == 0 ? "" : fmt::format("{}://{}:{}", is_secure ? "https" : "http", sandbox_host, port);
}

bool SandboxState::has_quorum() const {
    int lead = 0;
    for (const SandboxNode& node : nodes)
        if (node.controller_port != 0) lead += node.state == SandboxNode::State::running ? 1 : -1;
    return lead > 0;
}

const SandboxNode& SandboxState::first_running_node() const {
    const auto found = std::ranges::find(nodes, SandboxNode::State::running, &SandboxNode::state);
    return found == nodes.end() ? nodes.front() : *found;
}

std::map<std::string, std::string> SandboxState::variables() const {
    std::vector<std::string> registries;
    for (const SandboxNode& node : nodes)
        if (node.registry_port != 0) registries.push_back(url_of(node.registry_port));
    // Not all clients of a registry take several addresses. A profile would lead commands to another cluster.
    return {{"KAFKA_BOOTSTRAP_SERVERS", bootstrap_servers()},
            {"SCHEMA_REGISTRY_URL", registries.empty() ? "" : registries.front()},
            {"MOLDAU_BOOTSTRAP", bootstrap_servers()},
            {"MOLDAU_REGISTRY", fmt::to_string(fmt::join(registries, ","))},
            {"MOLDAU_COMMAND_CONFIG", client_file_of("admin")},
            {"MOLDAU_PROFILE", ""},
            {sandbox_variable, control_directory}};
}

std::string SandboxState::encode() const {
    std::ostringstream text;
    text << program_version << ' ' << std::quoted(control_directory) << ' ' << std::quoted(directory) << ' '
         << std::quoted(cluster_id) << ' ' << is_secure << ' ' << rebalances_leaders << ' ' << is_ready;
    for (const SandboxNode& node : nodes)
        text << fmt::format("\n{} {} {} {} {} {} {} {}", node.id, static_cast<int>(node.state), node.process, node.port,
                            node.controller_port, node.metrics_port, node.registry_port, node.console_port);
    return text.str();
}

Result<SandboxState> SandboxState::decode(std::string_view text) {
    std::istringstream words{std::string(text)};
    std::string version;
    if (words >> version && version != program_version)
        return fail(Errc::unsupported, fmt::format("the sandbox runs Moldau {}; use that release's program", version));
    SandboxState state;
    words >> std::quoted(state.control_directory) >> std::quoted(state.directory) >> std::quoted(state.cluster_id) >>
        state.is_secure >> state.rebalances_leaders >> state.is_ready;
    SandboxNode node;
    int node_state = 0;
    while (words >> node.id >> node_state >> node.process >> node.port >> node.controller_port >> node.metrics_port >>
           node.registry_port >> node.console_port) {
        node.state = static_cast<SandboxNode::State>(node_state);
        state.nodes.push_back(node);
    }
    if (state.nodes.empty()) return fail(Errc::corrupt, "the sandbox's response cannot be read");
    return state;
}

}  // namespace moldau::cli
