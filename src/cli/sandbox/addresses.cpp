#include "sandbox/addresses.h"

#include <moldau/base/json.h>
#include <moldau/runtime/endpoint_text.h>
#include <moldau/security/jaas.h>

#include "output/shell_word.h"
#include "sandbox/files.h"

namespace moldau::cli {
namespace {

std::string metrics_address(const SandboxNode& node) {
    return runtime::to_text({sandbox_host, node.metrics_port});
}

std::string sandbox_text(const SandboxState& state) {
    std::string text;
    for (const SandboxNode& node : state.nodes) {
        text +=
            fmt::format("node {}: {}, metrics at {}", node.id, runtime::to_text(node.address()), metrics_address(node));
        if (node.console_port != 0) text += ", console at " + state.url_of(node.console_port);
        if (node.registry_port != 0) text += ", registry at " + state.url_of(node.registry_port);
        if (node.process != 0) text += fmt::format(", process {}", node.process);
        if (node.state != SandboxNode::State::running) text += fmt::format(", {}", name_of(node.state));
        text += '\n';
    }
    const auto variables = state.variables();
    text += "For commands: export";
    for (const char* name : {"MOLDAU_COMMAND_CONFIG", "MOLDAU_BOOTSTRAP", "MOLDAU_REGISTRY"})
        if (!variables.at(name).empty()) text += fmt::format(" {}={}", name, shell_word(variables.at(name)));
    text += '\n';
    if (state.is_secure)
        text += fmt::format(
            "Log in to the console, the registry and the metrics as admin, with the password in that file. Their "
            "certificates are signed by {}.\n"
            "A user without rights: {}\n",
            state.security_file("ca.pem"), state.client_file_of(sandbox_guest));
    return text + fmt::format("Data, logs and configurations are in {}.\n", state.directory);
}

void write_sandbox_user(Json& json, const SandboxState& state, const char* user) {
    const std::string path = state.client_file_of(user);
    const Properties client = read_sandbox_properties(path).value_or(Properties());
    const auto login = security::parse_jaas_entry(property_of(client, "sasl.jaas.config"));
    json.key(user)
        .begin_object()
        .field("username", user)
        .field("password", login ? login->option("password") : "")
        .field("mechanism", property_of(client, "sasl.mechanism"))
        .field("config_file", path)
        .end_object();
}

std::string sandbox_json(const SandboxState& state) {
    const auto url = [&state](std::uint16_t port) {
        return port == 0 ? std::nullopt : std::optional(state.url_of(port));
    };
    Json json;
    json.begin_object()
        .field("bootstrap_servers", state.bootstrap_servers())
        .field("schema_registry_url", url(state.first_running_node().registry_port))
        .field("console_url", url(state.first_running_node().console_port))
        .field("directory", state.directory);
    json.key("nodes").begin_array();
    for (const SandboxNode& node : state.nodes)
        json.begin_object()
            .field("id", node.id)
            .field("address", runtime::to_text(node.address()))
            .field("state", name_of(node.state))
            .field("pid", node.process == 0 ? std::nullopt : std::optional(node.process))
            .field("log_file", state.file_of(node.id, ".log"))
            .field("metrics_url", state.url_of(node.metrics_port) + "/metrics")
            .field("schema_registry_url", url(node.registry_port))
            .field("console_url", url(node.console_port))
            .end_object();
    json.end_array().key("security");
    if (state.is_secure) {
        json.begin_object().field("protocol", "SASL_SSL").field("ca_file", state.security_file("ca.pem"));
        for (const char* user : {"admin", sandbox_guest}) write_sandbox_user(json, state, user);
        json.end_object();
    } else {
        json.null();
    }
    json.key("variables").begin_object();
    for (const auto& [name, value] : state.variables())
        json.field(name, value.empty() ? std::nullopt : std::optional(value));
    return json.end_object().end_object().text() + "\n";
}

}  // namespace

std::string describe_sandbox(const SandboxState& state, OutputFormat output) {
    return output == OutputFormat::json ? sandbox_json(state) : visible(sandbox_text(state));
}

}  // namespace moldau::cli
