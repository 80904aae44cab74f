#include "directory_format.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include <moldau/metadata/feature_levels.h>
#include <moldau/raft/format.h>

#include "controller/metadata_records.h"
#include "quorum/snapshot_files.h"

namespace moldau::node {
namespace {

constexpr std::uint64_t max_bootstrap_bytes = 64 << 20;  // SCRAM credentials of very many users

/// Made by file systems at the root of a volume: ext4's lost+found, and what NFS servers and ZFS show.
constexpr std::string_view file_system_directories[] = {"lost+found", ".snapshot", ".zfs"};

/// Whether all that `directory` holds is of a formatting that did not come to its end: meta.properties, which is the
/// last, is not there, and nothing is that neither formatting nor a file system writes.
Result<bool> holds_only_what_formatting_writes(runtime::Disk& disk, const std::string& directory,
                                               const std::vector<raft::FileToWrite>& plan) {
    std::set<std::string> expected{runtime::join_path(directory, ".lock")};
    for (const raft::FileToWrite& file : plan) {
        const std::string path = runtime::join_path(directory, file.path);
        if (&file != &plan.back()) expected.insert(path);
        expected.insert(path + ".tmp");
        expected.insert(runtime::parent_path(path));
    }
    std::vector<std::string> directories{directory};
    while (!directories.empty()) {
        const std::string current = std::move(directories.back());
        directories.pop_back();
        MOLDAU_TRY(entries, disk.list(current));
        for (const runtime::DirectoryEntry& entry : entries) {
            // Only root may look into them.
            if (current == directory && std::ranges::count(file_system_directories, entry.name) > 0) continue;
            const std::string path = runtime::join_path(current, entry.name);
            if (!expected.contains(path)) return false;
            if (entry.is_directory) directories.push_back(path);
        }
    }
    return true;
}

/// Replays the records of a file that formatting wrote. Returns nothing if there is no such file.
Result<std::optional<metadata::Image>> read_bootstrap_file(runtime::Disk& disk, const std::string& path,
                                                           std::string_view bootstrap_server) {
    const auto content = runtime::read_whole(disk, path, max_bootstrap_bytes);
    if (!content && content.error().code == Errc::not_found) return std::nullopt;
    if (!content) return std::unexpected(content.error());
    metadata::ImageBuilder builder;
    const auto replay = [&builder](const protocol::BatchView& batch) { return replay_batch(batch, builder); };
    if (auto read = walk_snapshot(*content, replay); !read)
        return std::unexpected(std::move(read).error().within(path));
    if (auto works = metadata::check_finalized_features(builder.stable_image(), bootstrap_server); !works)
        return std::unexpected(std::move(works).error().within(path));
    return builder.stable_image();
}

}  // namespace

Result<> format_if_empty(runtime::Disk& disk, const std::string& directory, const DirectoryIdentity& identity,
                         const std::vector<metadata::Endpoint>& controller_endpoints) {
    raft::Voter self{.key = {identity.node_id, identity.directory_id}, .endpoints = {}};
    for (const auto& endpoint : controller_endpoints)
        self.endpoints.push_back({endpoint.name, endpoint.host, endpoint.port});
    const raft::FormatOptions options{
        .cluster_id = identity.cluster_id,
        .node_id = identity.node_id,
        .directory_id = identity.directory_id,
        .voters = self.endpoints.empty() ? raft::VoterSet() : raft::VoterSet({std::move(self)}),
        .bootstrap_records = encode_records(metadata::bootstrap_records()),
        .now = identity.now};
    const std::vector<raft::FileToWrite> plan = raft::format_plan(options);
    if (const Result<> made = disk.create_directories(directory); !made)
        return fail(made.error().code, made.error().message + "; log.dirs names another directory");
    MOLDAU_TRY(lock, disk.lock(directory));  // another may be starting here too
    MOLDAU_TRY(ours, holds_only_what_formatting_writes(disk, directory, plan));
    if (!ours) return {};
    MOLDAU_CHECK(disk.sync_directory(runtime::parent_path(directory)));
    for (const raft::FileToWrite& file : plan)
        MOLDAU_CHECK(runtime::write_below(disk, directory, file.path, file.content));
    return {};
}

Result<std::unique_ptr<storage::LogDirectory>> open_log_directory(runtime::Disk& disk, const std::string& directory,
                                                                  NodeId id) {
    MOLDAU_TRY(there, disk.exists(directory));
    const auto unformatted = [&] {
        return fail(Errc::not_found, fmt::format("{} is not formatted: run `moldau storage format`. But first check "
                                                 "that the disk is mounted, because a missing mount looks the same",
                                                 directory));
    };
    if (!there) return unformatted();
    MOLDAU_TRY(opened, storage::LogDirectory::open(disk, directory));
    if (!opened->meta()) return unformatted();
    if (opened->meta()->node_id != id)
        return fail(Errc::invalid,
                    fmt::format("{}/meta.properties says that the directory belongs to node {}, but node.id is {}",
                                directory, opened->meta()->node_id, id));
    if (!opened->meta()->directory_id)
        return fail(Errc::invalid,
                    fmt::format("{}/meta.properties has no directory.id; Kafka 3.7 and later write it", directory));
    return opened;
}

Result<metadata::Image> read_bootstrap(runtime::Disk& disk, const std::string& directory,
                                       std::string_view bootstrap_server) {
    const std::string snapshot = runtime::join_path(
        directory,
        fmt::format("{}-0/{}", raft::metadata_topic_name, raft::snapshot_file_name(raft::bootstrap_snapshot_id)));
    MOLDAU_TRY(from_snapshot, read_bootstrap_file(disk, snapshot, bootstrap_server));
    if (from_snapshot && from_snapshot->metadata_version() != 0) return *std::move(from_snapshot);

    const std::string checkpoint = runtime::join_path(directory, raft::bootstrap_file_name);
    MOLDAU_TRY(from_checkpoint, read_bootstrap_file(disk, checkpoint, bootstrap_server));
    if (!from_checkpoint) {
        metadata::ImageBuilder builder;
        // As Apache Kafka: without the file, no other feature than metadata.version is on.
        MOLDAU_CHECK(builder.replay(metadata::bootstrap_records().front().record));
        return builder.stable_image();
    }
    if (from_checkpoint->metadata_version() == 0)
        return fail(Errc::corrupt,
                    fmt::format("{} names no metadata.version, so the file is damaged or incomplete", checkpoint));
    return *std::move(from_checkpoint);
}

}  // namespace moldau::node
