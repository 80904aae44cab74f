#include "sandbox/files.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>

#include <fmt/ranges.h>

#include <moldau/metadata/configs.h>
#include <moldau/posix/locked_directory.h>
#include <moldau/posix/private_files.h>

#include "sandbox/settings.h"
#include "security/commands.h"

namespace moldau::cli {
namespace {

constexpr std::size_t max_sandbox_file_bytes = std::size_t{1} << 20U;

bool is_present(const std::string& path) {
    std::error_code ignored;
    return std::filesystem::exists(path, ignored);
}

/// A temporary directory is private as a whole, and needs no sync.
Result<> replace_sandbox_file(const SandboxRun& asked, const std::string& path, std::string_view content) {
    const std::string next = path + ".new";
    std::error_code error;
    std::filesystem::remove(next, error);
    MOLDAU_CHECK(asked.data_directory.empty() ? posix::append_private(next, bytes_of(content))
                                              : posix::append_secret(next, bytes_of(content)));
    std::filesystem::rename(next, path, error);
    if (error) return fail(Errc::io, fmt::format("write {}: {}", path, error.message()));
    return {};
}

Result<> write_sandbox_properties(const SandboxRun& asked, const std::string& path, const Properties& properties) {
    std::string text = "# 'moldau sandbox' writes this file at each start.\n";
    for (const auto& [key, value] : properties) text += property_line(key, value);
    return replace_sandbox_file(asked, path, text);
}

}  // namespace

Result<Properties> read_sandbox_properties(const std::string& path) {
    MOLDAU_TRY(content, posix::read_small_file(path, max_sandbox_file_bytes));
    return parse_properties(content);
}

Result<> check_sandbox_directory(const SandboxRun& asked, const SandboxState& state) {
    const auto reject = [&](std::string_view problem) {
        return fail(Errc::invalid, fmt::format("--data-dir {}: {}", asked.data_directory, problem));
    };
    if (state.directory.contains(',')) return fail(Errc::invalid, state.directory + ": log.dirs cannot have a comma");
    if (asked.data_directory.empty()) return {};
    for (const std::filesystem::path& part : std::filesystem::path(state.directory))
        if (posix::is_temporary_name(part.string(), sandbox_directory_prefix))
            return reject("a later sandbox would remove this temporary directory; move it first");
    if (!is_present(state.directory + "/ids")) {
        if (is_present(state.file_of(1, ".properties")) || is_present(state.file_of(1, "")))
            return reject("it has files of a node that no sandbox has written; name another directory");
        return {};
    }
    int nodes = 0;
    while (is_present(state.file_of(nodes + 1, ""))) ++nodes;
    if (nodes == 0) return {};
    MOLDAU_TRY(former, read_sandbox_properties(state.file_of(1, ".properties")));
    const bool had_fixed_ports = !former.contains("controller.quorum.voters");
    const bool was_secure = property_of(former, "listeners").starts_with("SASL_SSL");
    // A first start may have ended before all nodes were formatted.
    while (is_present(state.file_of(nodes + 1, ".properties"))) ++nodes;
    const bool has_same_quorum = (asked.nodes < 3) == (nodes < 3) && asked.has_fixed_ports == had_fixed_ports;
    if (has_same_quorum && asked.nodes >= nodes && asked.is_secure == was_secure) return {};
    return reject(fmt::format("its cluster was started with '--nodes {}{}{}'; repeat that, or name another directory",
                              nodes, was_secure ? " --secure" : "", had_fixed_ports ? " --fixed-ports" : ""));
}

Result<std::vector<std::string>> load_sandbox_ids(Environment& environment, const SandboxRun& asked,
                                                  const SandboxState& state) {
    constexpr std::size_t count = 4;
    const std::string path = state.directory + "/ids";
    if (!is_present(path)) {
        std::string text;
        for (std::size_t i = 0; i < count; ++i) text += fmt::format("{}\n", environment.random().uuid());
        MOLDAU_CHECK(replace_sandbox_file(asked, path, text));
    }
    std::ifstream file(path);
    std::vector<std::string> ids(std::istream_iterator<std::string>(file), {});
    if (ids.size() != count) return fail(Errc::invalid, path + " is not a sandbox's file; name another --data-dir");
    return ids;
}

Result<std::vector<std::string>> write_sandbox_settings(const SandboxRun& asked, const SandboxState& state) {
    // Nothing is written unless all is valid, so that a mistake does not change what the directory was started with.
    std::vector<Properties> files;
    std::vector<std::string> warnings;
    for (const SandboxNode& node : state.nodes) {
        const std::string secured_file = state.security_file(fmt::format("node{}/server.properties", node.id));
        if (state.is_secure && !is_present(secured_file))
            return fail(Errc::invalid, state.directory + " has certificates for fewer nodes; name another directory");
        MOLDAU_TRY(secured, state.is_secure ? read_sandbox_properties(secured_file) : Properties());
        // The directory may have moved.
        for (const char* key : {"ssl.keystore.location", "ssl.truststore.location"})
            if (const auto store = secured.find(key); store != secured.end())
                store->second = std::filesystem::path(secured_file)
                                    .replace_filename(std::filesystem::path(store->second).filename())
                                    .string();
        files.push_back(sandbox_settings(asked, state, node, std::move(secured)));
        metadata::PropertiesReview review = metadata::review_properties(files.back());
        if (!review.errors.empty()) return fail(Errc::invalid, fmt::to_string(fmt::join(review.errors, "\n")));
        if (node.id == 1) warnings = std::move(review.warnings);
    }
    // The user can do nothing about the sandbox's own settings.
    std::erase_if(warnings, [&asked](const std::string& warning) {
        return std::ranges::none_of(asked.overrides, [&](const auto& each) { return warning.contains(each.first); });
    });
    for (const SandboxNode& node : state.nodes)
        MOLDAU_CHECK(write_sandbox_properties(asked, state.file_of(node.id, ".properties"),
                                              files.at(static_cast<std::size_t>(node.id) - 1)));
    for (const char* user : {"admin", sandbox_guest}) {
        const std::string path = state.client_file_of(user);
        if (!is_present(path)) continue;
        MOLDAU_TRY(client, read_sandbox_properties(path));
        client["bootstrap.servers"] = state.bootstrap_servers();
        MOLDAU_CHECK(write_sandbox_properties(asked, path, client));
    }
    return warnings;
}

StorageFormat sandbox_format(const SandboxRun& asked, const SandboxState& state, const std::vector<std::string>& ids,
                             int node) {
    StorageFormat format;
    format.config = state.file_of(node, ".properties");
    format.cluster_id = state.cluster_id;
    format.ignore_formatted = true;
    std::vector<std::string> voters;
    for (const SandboxNode& each : state.nodes)
        if (asked.has_fixed_ports && each.controller_port != 0)
            voters.push_back(fmt::format("{}@{}:{}:{}", each.id, sandbox_host, each.controller_port,
                                         ids.at(static_cast<std::size_t>(each.id))));
    format.initial_controllers = fmt::to_string(fmt::join(voters, ","));
    return format;
}

std::string last_lines_of(const std::string& path) {
    constexpr std::streamoff max_bytes = 4096;
    constexpr std::size_t max_lines = 10;
    std::ifstream file(path, std::ios::ate);
    file.seekg(std::max<std::streamoff>(static_cast<std::streamoff>(file.tellg()) - max_bytes, 0));
    std::vector<std::string> lines;
    for (std::string line; std::getline(file, line);) lines.push_back(line + "\n");
    return fmt::to_string(fmt::join(std::span(lines).last(std::min(lines.size(), max_lines)), ""));
}

}  // namespace moldau::cli
