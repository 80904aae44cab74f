#include <fmt/ranges.h>

#include <moldau/posix/private_files.h>
#include <moldau/raft/format.h>

#include "report.h"
#include "security/commands.h"
#include "storage/format_levels.h"
#include "storage/initial_voters.h"
#include "storage/log_directories.h"
#include "storage/node_properties.h"
#include "storage/readiness.h"
#include "storage/storage.h"

namespace moldau::cli {

namespace {

/// Returns the voters for the first snapshot. None: they are static, or the node joins an existing quorum.
Outcome<raft::VoterSet> choose_voters(const StorageFormat& asked, const NodeProperties& node, runtime::Random& random,
                                      bool keeps_metadata_dir) {
    const int named =
        int{asked.standalone} + int{asked.no_initial_controllers} + int{!asked.initial_controllers.empty()};
    if (named > 1)
        return failed(FailureKind::invalid,
                      "--standalone, --no-initial-controllers and --initial-controllers exclude each other");
    if (node.has_static_voters) {
        if (asked.standalone || !asked.initial_controllers.empty())
            return failed(FailureKind::invalid,
                          fmt::format("leave out {}: controller.quorum.voters in {} already names the voters. Run: {}",
                                      asked.standalone ? "--standalone" : "--initial-controllers", asked.config,
                                      format_command(asked.config, asked.cluster_id, node)));
        return raft::VoterSet();
    }
    if (node.is_controller && named == 0 && !keeps_metadata_dir)
        return failed(FailureKind::other,
                      "Because controller.quorum.voters is not set on this controller, you must specify one of the "
                      "following: --standalone, --initial-controllers, or --no-initial-controllers.");
    if (asked.standalone) {
        if (!node.is_controller)
            return failed(FailureKind::invalid,
                          "--standalone is for a controller; process.roles does not make this node one");
        return raft::VoterSet({{.key = {node.node_id, random.uuid()}, .endpoints = node.controller_endpoints}});
    }
    if (asked.initial_controllers.empty()) return raft::VoterSet();
    const std::string listener = node.is_controller ? node.controller_endpoints.front().listener : "";
    MOLDAU_TRY(voters, parse_initial_voters(asked.initial_controllers, listener));
    MOLDAU_CHECK(check_own_entry(voters, node));
    return voters;
}

Outcome<> check_kraft_version(const StorageFormat& asked, const NodeProperties& node) {
    for (const auto& [name, level] : asked.features) {
        if (name != "kraft.version") continue;
        if (level == 0 && !node.has_static_voters)
            return failed(FailureKind::invalid,
                          "--feature kraft.version=0 needs controller.quorum.voters; leave it out for a "
                          "quorum that can change");
        if (level > 0 && node.has_static_voters)
            return failed(
                FailureKind::invalid,
                fmt::format("--feature kraft.version={} cannot be combined with controller.quorum.voters", level));
    }
    return {};
}

/// The directories that are to be formatted.
Outcome<std::vector<std::string>> choose_directories(const std::vector<LogDirectory>& directories,
                                                     const StorageFormat& asked, const NodeProperties& node) {
    if (auto misplaced = find_misplaced_metadata_log(directories, node.metadata_dir))
        return failed(FailureKind::other, *std::move(misplaced));
    std::vector<std::string> chosen;
    for (const LogDirectory& directory : directories) {
        if (!directory.problem.empty()) return failed(FailureKind::other, directory.problem);
        if (!directory.meta && directory.holds_metadata_log)
            return failed(FailureKind::exists,
                          fmt::format("{} holds a metadata log, but no meta.properties: a node has run on it, and "
                                      "formatting would separate it from its cluster. Restore meta.properties, or "
                                      "remove the directory to start from scratch.",
                                      directory.path));
        if (!directory.meta) {
            chosen.push_back(directory.path);
            continue;
        }
        const std::string self = std::to_string(node.node_id.value());
        const std::string owner = property_of(*directory.meta, "node.id", self);
        const std::string cluster = property_of(*directory.meta, "cluster.id", asked.cluster_id);
        if (owner != self)
            return failed(FailureKind::other,
                          fmt::format("Invalid node.id in: {}/meta.properties. Expected {}, but read {}. The directory "
                                      "holds the data of node {} of cluster {}: correct node.id or log.dirs in {}.",
                                      directory.path, self, owner, owner, cluster, asked.config));
        if (cluster != asked.cluster_id)
            return failed(
                FailureKind::other,
                fmt::format(
                    "Invalid cluster.id in: {}/meta.properties. Expected {}, but read {}. The directory is formatted: "
                    "'moldau broker --config {}' starts on it; to start from scratch, remove it first.",
                    directory.path, asked.cluster_id, cluster, asked.config));
        if (!asked.ignore_formatted)
            return failed(FailureKind::exists,
                          fmt::format("Log directory {} is already formatted. Use --ignore-formatted to ignore this "
                                      "directory and format the others; 'moldau broker --config {}' starts on it.",
                                      directory.path, asked.config));
    }
    return chosen;
}

using Locks = std::vector<std::unique_ptr<runtime::DirectoryLock>>;

/// Nobody else writes there meanwhile, and no broker runs there.
Outcome<Locks> lock_all(runtime::Disk& disk, const std::vector<std::string>& directories) {
    Locks locks;
    for (const std::string& directory : directories) {
        if (const Result<> made = disk.create_directories(directory); !made)
            return failed(FailureKind::other, made.error().message + "; log.dirs names another directory");
        auto locked = disk.lock(directory);
        if (!locked) return std::unexpected(failure_of(locked.error()));
        locks.push_back(std::move(*locked));
    }
    return locks;
}

/// Each file is synced, and each directory that got a name.
Result<> write_files(runtime::Disk& disk, const std::string& directory, const std::vector<raft::FileToWrite>& files,
                     bool has_secrets) {
    MOLDAU_CHECK(disk.create_directories(directory));
    MOLDAU_CHECK(disk.sync_directory(runtime::parent_path(directory)));
    for (const raft::FileToWrite& file : files) {
        if (has_secrets && file.path == raft::bootstrap_file_name) {
            MOLDAU_CHECK(posix::write_private(disk, runtime::join_path(directory, file.path), file.content));
        } else {
            MOLDAU_CHECK(runtime::write_below(disk, directory, file.path, file.content));
        }
    }
    return {};
}

std::string_view description(const std::string& path, const NodeProperties& node, const raft::VoterSet& voters) {
    if (path != node.metadata_dir) return "data directory";
    if (voters.empty()) return "metadata directory";
    return voters.find(node.node_id) != nullptr ? "dynamic metadata voter directory" : "dynamic metadata directory";
}

Outcome<> format_directory(Environment& environment, const std::string& path, const StorageFormat& asked,
                           const NodeProperties& node, const raft::VoterSet& voters, const FormatLevels& levels,
                           const std::vector<Bytes>& users) {
    raft::FormatOptions options;
    options.cluster_id = asked.cluster_id;
    options.node_id = node.node_id;
    options.directory_id = environment.random().uuid();
    if (path == node.metadata_dir) {
        if (const raft::Voter* self = voters.find(node.node_id)) options.directory_id = self->key.directory_id;
        if (node.is_controller) options.voters = voters;  // brokers get the voters with the metadata log
    }
    options.bootstrap_records = bootstrap_records_of(levels);
    std::ranges::copy(users, std::back_inserter(options.bootstrap_records));
    options.now = environment.clock().wall_time();
    const std::string line = fmt::format("Formatting {} {} with metadata.version {}.\n",
                                         description(path, node, voters), path, levels.metadata_version_name);
    (void)environment.terminal().write_output(bytes_of(line));
    if (const Result<> written = write_files(environment.disk(), path, raft::format_plan(options), !users.empty());
        !written)
        return std::unexpected(failure_of(written.error()));
    return {};
}

Outcome<> format(Environment& environment, const StorageFormat& asked) {
    MOLDAU_TRY(node, load_node_properties(environment, asked.config));
    const bool keeps_metadata_dir =
        asked.ignore_formatted && inspect(environment.disk(), {node.metadata_dir}).front().meta.has_value();
    MOLDAU_TRY(voters, choose_voters(asked, node, environment.random(), keeps_metadata_dir));
    if (Outcome<> checked = check_kraft_version(asked, node); !checked) return checked;
    MOLDAU_TRY(levels, choose_levels(asked.release_version, asked.features));
    std::vector<Bytes> users;
    for (const std::string& argument : asked.scram_users) {
        MOLDAU_TRY(record, scram_record_of(environment, argument));
        users.push_back(std::move(record));
    }
    if (!node.refusals.empty())
        return failed(FailureKind::other, fmt::format("{}: {}", asked.config, fmt::join(node.refusals, "\n")));
    MOLDAU_TRY(directories, choose_directories(inspect(environment.disk(), node.log_dirs), asked, node));
    MOLDAU_TRY(locks, lock_all(environment.disk(), directories));
    if (directories.empty())
        (void)environment.terminal().write_output(bytes_of("All of the log directories are already formatted.\n"));
    for (const std::string& path : directories)
        MOLDAU_CHECK(format_directory(environment, path, asked, node, voters, levels, users));
    if (node.is_controller && !voters.empty() && voters.find(node.node_id) == nullptr)
        environment.terminal().write_error(
            fmt::format("moldau: node {} is not among --initial-controllers, so it only observes the quorum; 'moldau "
                        "cluster quorum add-controller' makes it a voter\n",
                        node.node_id));
    return {};
}

}  // namespace

ExitCode run_command(Environment& environment, const StorageFormat& asked) {
    const Outcome<> formatted = format(environment, asked);
    return formatted ? ExitCode::ok : report_failure(environment, formatted.error());
}

}  // namespace moldau::cli
