#include "storage/node_properties.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/config/config_def.h>
#include <moldau/config/directory_path.h>
#include <moldau/config/listeners.h>
#include <moldau/config/properties.h>
#include <moldau/config/supported.h>
#include <moldau/metadata/configs.h>
#include <moldau/metadata/single_node.h>
#include <moldau/runtime/endpoint_text.h>

namespace moldau::cli {

namespace {

using metadata::Properties;

std::vector<std::string> list_of(const Properties& file, std::string_view key) {
    return metadata::parse_list(property_of(file, key));
}

/// A tool on this machine reaches a listener on all addresses by localhost.
std::string bootstrap_server_of(const metadata::ListenerSettings& listeners) {
    for (const metadata::ListenerAddress& each : listeners.bound) {
        if (listeners.is_controller(each.name)) continue;
        return runtime::to_text({metadata::is_every_address(each.host) ? "localhost" : each.host, each.port});
    }
    return {};
}

Outcome<> add_endpoints(const Properties& file, const std::string& host_name, NodeProperties& node) {
    const auto listeners = metadata::parse_listeners(file);
    if (!listeners) return failed(FailureKind::other, listeners.error().message);
    node.bootstrap_server = bootstrap_server_of(*listeners);
    if (!node.is_controller) return {};
    for (const std::string& name : listeners->controllers) {
        const auto& bound = *std::ranges::find(listeners->bound, name, &metadata::ListenerAddress::name);
        const auto& [_, host, port] = listeners->told(bound);
        const bool is_named = !metadata::is_every_address(host);
        if (node.controller_endpoints.empty()) node.names_controller_host = is_named;
        node.controller_endpoints.push_back({name, is_named ? host : host_name, port});
    }
    return {};
}

void add_directories(const Properties& file, const std::string& working_directory, const Warn& warn,
                     NodeProperties& node) {
    auto [named, metadata_dir] = metadata::directory_settings(file, node.is_broker);
    if (list_of(file, "log.dirs").empty() && list_of(file, "log.dir").empty() &&
        named.front() == metadata::default_log_directory)
        warn(metadata::doubt_about_default_directory);
    if (node.is_broker)
        for (const std::string& path : named)
            node.replica_dirs.push_back(metadata::absolute_path(path, working_directory));
    named.push_back(metadata_dir);
    std::ranges::sort(named);
    const auto duplicates = std::ranges::unique(named);
    named.erase(duplicates.begin(), duplicates.end());
    for (const std::string& path : named) {
        node.log_dirs.push_back(metadata::absolute_path(path, working_directory));
        if (const std::string doubt = metadata::doubt_about_path(path, working_directory); !doubt.empty()) warn(doubt);
    }
    node.metadata_dir = metadata::absolute_path(metadata_dir, working_directory);
}

}  // namespace

Outcome<NodeProperties> read_node_properties(std::string_view text, const Surroundings& surroundings,
                                             const Warn& warn) {
    Result<Properties> file = metadata::parse_properties(text);
    if (!file) return std::unexpected(failure_of(file.error()));
    const auto left = metadata::resolve_variables(*file, surroundings.sources);
    if (!left) return std::unexpected(failure_of(left.error()));
    for (const std::string& warning : *left) warn(warning);
    const metadata::PropertiesReview review = metadata::review_properties(*file);
    for (const std::string& warning : review.warnings) warn(warning);
    if (!review.errors.empty()) return failed(FailureKind::other, fmt::format("{}", fmt::join(review.errors, "\n")));
    metadata::normalise(*file);

    NodeProperties node;
    for (const std::string& role : list_of(*file, "process.roles")) {
        if (role == "broker") node.is_broker = true;
        if (role == "controller") node.is_controller = true;
    }
    if (!node.is_broker && !node.is_controller)
        return failed(FailureKind::other, metadata::advice_on_missing_roles(*file));
    if (!file->contains("node.id"))
        return failed(FailureKind::other, "node.id is missing: give each node a unique number");
    node.node_id = NodeId(static_cast<std::int32_t>(metadata::parse_integer(property_of(*file, "node.id"))));
    node.has_static_voters = !list_of(*file, "controller.quorum.voters").empty();
    node.has_other_nodes = metadata::expects_other_nodes(*file);
    add_directories(*file, surroundings.working_directory, warn, node);
    MOLDAU_CHECK(add_endpoints(*file, surroundings.host_name, node));
    for (const Error& reason : metadata::unsupported_settings(*file)) node.refusals.push_back(reason.message);
    node.file = *std::move(file);
    return node;
}

Outcome<NodeProperties> load_node_properties(Environment& environment, const std::string& path) {
    constexpr std::uint64_t max_bytes = 1 << 20;
    runtime::Disk& disk = environment.disk();
    const auto content_of = [&disk](const std::string& file) -> Result<std::string> {
        MOLDAU_TRY(content, runtime::read_whole(disk, file, max_bytes));
        return std::string(text_of(content));
    };
    const Result<std::string> text = content_of(path);
    if (!text) return std::unexpected(failure_of(text.error()));
    std::string host_name = content_of("/etc/hostname").value_or("");
    host_name.erase(std::ranges::find_if(host_name, [](char c) { return c <= ' '; }), host_name.end());
    std::error_code ignored;
    const Surroundings surroundings{
        .host_name = host_name.empty() ? "localhost" : host_name,
        .working_directory = std::filesystem::current_path(ignored).string(),
        .sources = {[&environment](const std::string& name) { return environment.variable(name); }, content_of}};
    const auto warn = [&](std::string_view line) {
        environment.terminal().write_error(fmt::format("moldau: warning: {}: {}\n", path, line));
    };
    Outcome<NodeProperties> node = read_node_properties(*text, surroundings, warn);
    if (!node) node.error().message = fmt::format("{}: {}", path, node.error().message);
    return node;
}

}  // namespace moldau::cli
