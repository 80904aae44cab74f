#include "volumes.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <moldau/base/log.h>
#include <moldau/config/config_def.h>
#include <moldau/config/directory_path.h>
#include <moldau/config/supported.h>

namespace moldau::node {
namespace {

using runtime::Task;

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

void note_metadata_log(storage::Checkpoints& checkpoints, Offset committed) {
    if (committed > Offset(0)) checkpoints.high_watermarks[metadata_partition()] = committed;
}

Result<> Volumes::format_directories(std::span<const DirectoryIdentity> identities) {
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

Task<Result<>> Volumes::open() {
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

Result<> Volumes::skip_directory(const std::string& path, const Error& error) {
    const bool is_last = directories_.unreadable.size() + 1 >= options_.log_dirs.size();
    const bool is_of_disk = error.code == Errc::io || error.code == Errc::no_space;
    if (!is_of_disk || path == options_.metadata_dir || is_last) return std::unexpected(error);
    log::error("{} is offline, and this broker starts without its replicas: {}", path, error.message);
    directories_.unreadable.push_back(path);
    return {};
}

Task<Result<>> Volumes::begin_writing(Control& control) {
    co_return co_await runtime::run_blocking(world_.disk, shard_, [this, &control]() -> Result<> {
        MOLDAU_CHECK(mark_in_use());
        return adopt_volume(control);
    });
}

Result<> Volumes::mark_in_use() {
    for (auto directory = directories_.open.begin(); directory != directories_.open.end();) {
        const Result<> begun = directory->storage->begin_writing();
        if (!begun) MOLDAU_CHECK(skip_directory(directory->path(), begun.error()));
        directory = begun ? std::next(directory) : directories_.open.erase(directory);
    }
    return {};
}

BrokerEpoch Volumes::clean_broker_epoch() const {
    std::optional<BrokerEpoch> common;
    // Apache Kafka writes no marker into a separate metadata.log.dir.
    for (const NodeDirectory& directory : directories_.open) {
        if (!directory.takes_replicas) continue;
        const BrokerEpoch own = directory.storage->clean_broker_epoch();
        common = common.value_or(own) == own ? own : no_broker_epoch;
    }
    return common.value_or(no_broker_epoch);
}

Task<bool> Volumes::close(std::vector<std::optional<storage::Checkpoints>> checkpoints, Offset metadata_end,
                          BrokerEpoch epoch) {
    bool all_clean = true;
    for (std::size_t i = 0; i < checkpoints.size(); ++i) {
        const NodeDirectory& directory = directories_.open[i];
        std::optional<storage::Checkpoints>& offsets = checkpoints[i];
        if (directory.storage->is_offline()) continue;
        all_clean = all_clean && offsets;
        if (!offsets) continue;
        if (directory.has_metadata_log) note_metadata_log(*offsets, metadata_end);
        const Result<> marked = co_await runtime::run_blocking(
            world_.disk, shard_, [&] { return directory.storage->close_cleanly(*offsets, epoch); });
        if (!marked) log::error("cannot mark the shutdown as clean: {}", marked.error().message);
        all_clean = all_clean && marked;
    }
    co_return all_clean;
}

std::vector<Uuid> Volumes::replica_directory_ids() const {
    std::vector<Uuid> ids;
    for (const NodeDirectory& directory : directories_.open)
        if (directory.takes_replicas) ids.push_back(directory.id());
    return ids;
}

std::vector<Uuid> Volumes::cordoned_ids(const metadata::Image& image) const {
    const metadata::ConfigView config(image, options_.id, options_.file);
    const std::vector<std::string> cordoned = metadata::parse_list(*config.broker_value("cordoned.log.dirs"));
    std::vector<Uuid> ids;
    if (cordoned.empty()) return ids;
    // The setting names directories as the file does, which may be by relative paths.
    const std::vector<std::string> named = metadata::directory_settings(options_.file, options_.is_broker).log_dirs;
    const std::vector<std::string> paths = options_.directories();
    for (const NodeDirectory& directory : directories_.open) {
        const auto index = static_cast<std::size_t>(std::ranges::find(paths, directory.path()) - paths.begin());
        const auto is_named = [&](const std::string& path) {
            return path == "*" || (index < named.size() && metadata::is_same_directory(path, named[index]));
        };
        if (directory.takes_replicas && std::ranges::any_of(cordoned, is_named)) ids.push_back(directory.id());
    }
    return ids;
}

const NodeDirectory* Volumes::find_full() const {
    const auto full = std::ranges::find_if(directories_.open, [](const NodeDirectory& each) {
        return each.takes_replicas && !each.storage->is_offline() && !each.storage->has_room(false, 0);
    });
    return full == directories_.open.end() ? nullptr : &*full;
}

}  // namespace moldau::node
