// How a node opens and closes its directories.

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include <moldau/base/log.h>
#include <moldau/config/config_def.h>

#include "life.h"
#include "registrations.h"

namespace moldau::node {
namespace {

using runtime::Task;

/// Apache Kafka's brokers send no more in one request.
constexpr std::size_t max_assignments_per_request = 2000;
constexpr runtime::Duration assignment_timeout = std::chrono::seconds(5);

/// Checks that the directories belong to one node. Waits for the disk.
Result<> check_together(runtime::Disk& disk, std::span<const NodeDirectory> directories,
                        const storage::LogDirectory& metadata) {
    for (const NodeDirectory& directory : directories) {
        if (directory.storage->meta()->cluster_id != metadata.meta()->cluster_id)
            return fail(Errc::invalid, fmt::format("{} belongs to cluster {}, but {} to cluster {}: correct log.dirs",
                                                   directory.path(), directory.storage->meta()->cluster_id,
                                                   metadata.path(), metadata.meta()->cluster_id));
        if (const auto first = std::ranges::find(directories, directory.id(), &NodeDirectory::id);
            &*first != &directory)
            return fail(Errc::invalid,
                        fmt::format("{} and {} have the same directory.id: if one is a copy of the other "
                                    "or a link to it, take it out of log.dirs",
                                    first->path(), directory.path()));
        if (directory.has_metadata_log) continue;
        const std::string misplaced =
            runtime::join_path(directory.path(), storage::partition_directory_name(metadata_partition()));
        if (disk.exists(misplaced).value_or(false))
            return fail(Errc::invalid, fmt::format("the metadata log is expected in {}, but there is {}: set "
                                                   "metadata.log.dir={}, or name it first in log.dirs",
                                                   metadata.path(), misplaced, directory.path()));
    }
    return {};
}

}  // namespace

Result<> Node::Life::format_directories(std::span<const DirectoryIdentity> identities) {
    runtime::Disk& disk = world_.disk;
    const std::vector<std::string> paths = options_.directories();
    std::string cluster_id = identities.front().cluster_id;
    for (const std::string& path : paths)
        if (const auto meta = storage::read_meta_properties(disk, path); meta && *meta)
            cluster_id = (*meta)->cluster_id;
    for (std::size_t i = 0; i < paths.size(); ++i) {
        DirectoryIdentity identity = identities[i];
        identity.cluster_id = cluster_id;
        const bool has_metadata_log = paths[i] == options_.metadata_dir;
        MOLDAU_CHECK(
            format_if_empty(disk, paths[i], identity,
                            has_metadata_log ? options_.controller_endpoints : std::vector<metadata::Endpoint>()));
    }
    return {};
}

Task<Result<>> Node::Life::open_directories() {
    runtime::Disk& disk = world_.disk;
    const std::vector<std::string> paths = options_.directories();
    if (options_.format_if_empty) {
        std::vector<DirectoryIdentity> identities;
        while (identities.size() < paths.size())
            identities.push_back({.cluster_id = shard_.random().uuid().to_string(),
                                  .node_id = options_.id,
                                  .directory_id = shard_.random().uuid(),
                                  .now = shard_.clock().wall_time()});
        Result<> formatted =
            co_await runtime::run_blocking(disk, shard_, [&] { return format_directories(identities); });
        if (!formatted) co_return formatted;
    }
    for (const std::string& path : paths) {
        auto opened =
            co_await runtime::run_blocking(disk, shard_, [&] { return open_log_directory(disk, path, options_.id); });
        if (!opened) {
            if (auto skipped = skip_directory(path, opened.error()); !skipped) co_return skipped;
            continue;
        }
        if (path == options_.metadata_dir) metadata_directory_ = opened->get();
        directories_.open.push_back(
            {.storage = std::move(*opened),
             .takes_replicas = options_.log_dirs.empty() || std::ranges::count(options_.log_dirs, path) > 0,
             .has_metadata_log = path == options_.metadata_dir});
    }
    cluster_id_ = metadata_directory_->meta()->cluster_id;
    co_return co_await runtime::run_blocking(disk, shard_, [&]() -> Result<> {
        MOLDAU_CHECK(check_together(disk, directories_.open, *metadata_directory_));
        return inspect_volume();
    });
}

Result<> Node::Life::skip_directory(const std::string& path, const Error& error) {
    const bool is_last = directories_.unreadable.size() + 1 >= options_.log_dirs.size();
    const bool is_of_disk = error.code == Errc::io || error.code == Errc::no_space;
    if (!is_of_disk || path == options_.metadata_dir || is_last) return std::unexpected(error);
    log::error("{} is offline, and this broker starts without its replicas: {}", path, error.message);
    directories_.unreadable.push_back(path);
    return {};
}

Result<> Node::Life::begin_writing() {
    for (auto directory = directories_.open.begin(); directory != directories_.open.end();) {
        const Result<> begun = directory->storage->begin_writing();
        if (!begun) MOLDAU_CHECK(skip_directory(directory->path(), begun.error()));
        directory = begun ? std::next(directory) : directories_.open.erase(directory);
    }
    return {};
}

BrokerEpoch Node::Life::clean_broker_epoch() const {
    std::optional<BrokerEpoch> common;
    // Apache Kafka writes no marker into a separate metadata.log.dir.
    for (const NodeDirectory& directory : directories_.open) {
        if (!directory.takes_replicas) continue;
        const BrokerEpoch own = directory.storage->clean_broker_epoch();
        common = common.value_or(own) == own ? own : no_broker_epoch;
    }
    return common.value_or(no_broker_epoch);
}

Task<bool> Node::Life::close_directories(std::vector<std::optional<storage::Checkpoints>> checkpoints,
                                         Offset metadata_end) {
    if (partitions_->failure()) co_return false;
    bool all_clean = true;
    for (std::size_t i = 0; i < checkpoints.size(); ++i) {
        const NodeDirectory& directory = directories_.open[i];
        std::optional<storage::Checkpoints>& offsets = checkpoints[i];
        if (directory.storage->is_offline()) continue;
        all_clean = all_clean && offsets;
        if (!offsets) continue;
        if (directory.has_metadata_log) note_metadata_log(*offsets, metadata_end);
        const Result<> marked = co_await runtime::run_blocking(world_.disk, shard_, [&, epoch = lifecycle_->epoch()] {
            return directory.storage->close_cleanly(*offsets, epoch);
        });
        if (!marked) log::error("cannot mark the shutdown as clean: {}", marked.error().message);
        all_clean = all_clean && marked;
    }
    co_return all_clean;
}

std::vector<DirectoryReport> Node::Life::describe_directories() const {
    if (partitions_) return partitions_->describe();
    std::vector<DirectoryReport> reports;
    for (std::string& path : options_.directories()) reports.push_back({.path = std::move(path)});
    return reports;
}

Task<Result<>> Node::Life::assign_replicas(std::span<const PartitionKey> replicas, Uuid directory) {
    while (!replicas.empty()) {
        const auto part = replicas.first(std::min(replicas.size(), max_assignments_per_request));
        const auto request = assignment_of(part, directory, options_.id, lifecycle_->epoch());
        const auto response = co_await controller_->ask(shard_, request, assignment_timeout);
        if (!response) co_return std::unexpected(response.error());
        if (const protocol::ErrorCode error = response->error_code; error != protocol::ErrorCode::none)
            co_return fail(error == protocol::ErrorCode::unsupported_version ? Errc::unsupported : Errc::invalid,
                           fmt::format("the controller responds with {}", error));
        replicas = replicas.subspan(part.size());
    }
    co_return Result<>{};
}

ReplicaStore::Ports Node::Life::store_ports() {
    const auto move_rate = [this] {
        const metadata::ConfigView config(*views_[shard_.index()].image, options_.id, options_.file);
        return static_cast<std::uint64_t>(
            metadata::parse_integer(*config.broker_value("replica.alter.log.dirs.io.max.bytes.per.second")));
    };
    return {.topic_settings = std::bind_front(&Life::topic_settings, this),
            .cleaner_settings = [this] { return cleaner_settings(); },
            .published = [this] { return views_[shard_.index()].image; },
            .cordoned_directories = std::bind_front(&Life::cordoned_directories, this),
            .move_rate = move_rate,
            .assign = std::bind_front(&Life::assign_replicas, this),
            .on_checkpoint = [this](auto& checkpoints) { note_metadata_log(checkpoints, publisher_->changed_end()); },
            .on_retry_due = [this] { publisher_->on_retry_due(); },
            .on_directory_failed = [this] { hurry_heartbeat(); },
            .on_failure = [this](const Error& error) { on_failure(error); }};
}

}  // namespace moldau::node
