#include "snapshot_files.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include <moldau/base/log.h>
#include <moldau/storage/leader_epoch_cache.h>
#include <moldau/storage/log_names.h>

namespace moldau::node {
namespace {

constexpr std::string_view damaged_suffix = ".damaged";

std::string path_of(const std::string& directory, raft::SnapshotId id) {
    return runtime::join_path(directory, raft::snapshot_file_name(id));
}

}  // namespace

Result<std::vector<raft::SnapshotId>> list_snapshots(runtime::Disk& disk, const std::string& directory) {
    std::vector<raft::SnapshotId> ids;
    // Ours and Apache Kafka's that were not finished, and those that it was about to delete.
    const std::string left_over = std::string(raft::snapshot_suffix) + ".";
    MOLDAU_TRY(entries, disk.list(directory));
    for (const auto& entry : entries) {
        if (entry.name.ends_with(damaged_suffix)) continue;
        if (entry.name.contains(left_over)) {
            MOLDAU_CHECK(disk.remove(runtime::join_path(directory, entry.name)));
        } else if (const auto id = raft::parse_snapshot_file_name(entry.name)) {
            ids.push_back(*id);
        }
    }
    std::ranges::sort(ids);
    return ids;
}

Result<NewestSnapshot> load_newest_snapshot(runtime::Disk& disk, const std::string& directory) {
    MOLDAU_TRY(ids, list_snapshots(disk, directory));
    NewestSnapshot newest;
    for (const auto& id : ids | std::views::reverse) {
        const std::string path = path_of(directory, id);
        MOLDAU_TRY(content, runtime::read_whole(disk, path));
        auto header = walk_snapshot(content, [](const protocol::BatchView&) -> Result<> { return {}; });
        if (header) {
            newest.whole = {.id = id, .header = std::move(*header), .content = std::move(content)};
            break;
        }
        log::error("{} is skipped, because this metadata snapshot is damaged: {}", path, header.error().message);
        newest.damaged.push_back(path);
    }
    return newest;
}

Result<> put_aside(runtime::Disk& disk, const std::vector<std::string>& damaged) {
    for (const std::string& path : damaged) MOLDAU_CHECK(disk.rename(path, fmt::format("{}{}", path, damaged_suffix)));
    return {};
}

Result<> write_snapshot(runtime::Disk& disk, const std::string& directory, raft::SnapshotId id, ByteView content) {
    return runtime::write_atomically(disk, path_of(directory, id), content);
}

Result<std::optional<raft::SnapshotId>> remove_old_snapshots(runtime::Disk& disk, const std::string& directory) {
    constexpr std::size_t kept = 2;
    MOLDAU_TRY(ids, list_snapshots(disk, directory));
    if (ids.empty()) return std::nullopt;
    const std::size_t first_kept = ids.size() > kept ? ids.size() - kept : 0;
    for (std::size_t i = 0; i < first_kept; ++i) MOLDAU_CHECK(disk.remove(path_of(directory, ids[i])));
    return ids[first_kept];
}

Result<raft::StoredSnapshots> stored_snapshots(runtime::Disk& disk, const std::string& directory, Offset log_start) {
    raft::StoredSnapshots stored{.log_start = log_start};
    MOLDAU_TRY(entries, disk.list(directory));
    for (const runtime::DirectoryEntry& entry : entries) {
        const auto id = raft::parse_snapshot_file_name(entry.name);
        if (id && *id != raft::bootstrap_snapshot_id)
            stored.size_bytes.emplace(*id, static_cast<std::int64_t>(entry.size));
    }
    return stored;
}

Result<> give_snapshot(const LoadedSnapshot& snapshot, MetadataListener& listener) {
    listener.on_snapshot(snapshot.id);
    if (snapshot.id == raft::bootstrap_snapshot_id) return {};
    const auto give = [&listener](const protocol::BatchView& batch) { return listener.on_snapshot_batch(batch); };
    if (auto given = walk_snapshot(snapshot.content, give); !given)
        return std::unexpected(std::move(given).error().within(raft::snapshot_file_name(snapshot.id)));
    return {};
}

Result<> begin_replacement(runtime::Disk& disk, const std::string& directory, raft::SnapshotId id) {
    return runtime::write_atomically(disk, runtime::join_path(directory, raft::replacement_file_name),
                                     bytes_of(raft::snapshot_file_name(id)));
}

Result<> finish_replacement(runtime::Disk& disk, const std::string& directory, raft::SnapshotId newest) {
    constexpr std::uint64_t max_bytes = 100;
    const std::string path = runtime::join_path(directory, raft::replacement_file_name);
    const auto content = runtime::read_whole(disk, path, max_bytes);
    if (!content && content.error().code == Errc::not_found) return {};
    if (!content) return std::unexpected(content.error());
    if (text_of(*content) == raft::snapshot_file_name(newest)) {
        MOLDAU_TRY(entries, disk.list(directory));
        for (const runtime::DirectoryEntry& entry : entries)
            if (storage::offset_in_name(entry.name, storage::suffix::log))
                MOLDAU_CHECK(disk.remove(runtime::join_path(directory, entry.name)));
        const std::string epochs = runtime::join_path(directory, storage::LeaderEpochCache::file_name);
        if (auto removed = disk.remove(epochs); !removed && removed.error().code != Errc::not_found) return removed;
        MOLDAU_CHECK(disk.sync_directory(directory));
    }
    return end_replacement(disk, directory);
}

Result<> end_replacement(runtime::Disk& disk, const std::string& directory) {
    MOLDAU_CHECK(disk.remove(runtime::join_path(directory, raft::replacement_file_name)));
    return disk.sync_directory(directory);
}

}  // namespace moldau::node
