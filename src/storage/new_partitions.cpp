#include <algorithm>
#include <vector>

#include <moldau/storage/log_names.h>
#include <moldau/storage/new_partitions.h>
#include <moldau/storage/partition_metadata.h>

#include "segment.h"

namespace moldau::storage {
namespace {

std::string metadata_draft_of(const NewPartition& partition) {
    return runtime::join_path(partition.directory, partition_metadata_name) + ".tmp";
}

/// Adds the files that need a sync to `unsynced`.
Result<> create_files(runtime::Disk& disk, const NewPartition& partition, std::vector<std::string>& unsynced) {
    MOLDAU_CHECK(disk.create_directories(partition.directory));
    std::string draft = metadata_draft_of(partition);
    MOLDAU_CHECK(runtime::overwrite(disk, draft, bytes_of(partition_metadata_text(partition.topic_id))));
    Segment segment(disk, partition.directory, Offset(0), Timestamp(0));
    MOLDAU_CHECK(segment.create());
    if (partition.token != JournalToken::none) {
        const std::string marker = runtime::join_path(partition.directory, journal_marker_name(partition.token));
        MOLDAU_CHECK(disk.open(marker, runtime::OpenMode::create));
    }
    unsynced.push_back(std::move(draft));
    unsynced.push_back(segment.path(suffix::log));
    return {};
}

}  // namespace

// partition.metadata gets its name after the first sync. Otherwise a crash could leave it torn.
Result<> prepare_partitions(runtime::Disk& disk, const std::string& root, std::span<NewPartition> partitions) {
    if (!disk.exists(root).value_or(false)) return {};
    std::vector<NewPartition*> created;
    std::vector<std::string> files;
    for (NewPartition& each : partitions) {
        if (disk.exists(each.directory).value_or(true)) continue;
        if (!create_files(disk, each, files)) break;
        created.push_back(&each);
    }
    if (created.empty()) return {};
    MOLDAU_CHECK(disk.sync_together(root, files, {}));
    std::vector<std::string> directories;
    for (const NewPartition* each : created) {
        if (!disk.rename(metadata_draft_of(*each), runtime::join_path(each->directory, partition_metadata_name))) break;
        directories.push_back(each->directory);
    }
    MOLDAU_CHECK(disk.sync_together(root, {}, directories));
    for (NewPartition* each : std::span(created).first(directories.size())) each->is_prepared = true;
    return {};
}

bool has_records(runtime::Disk& disk, const std::string& directory) {
    const auto files = disk.list(directory);
    return !files || std::ranges::any_of(*files, [](const runtime::DirectoryEntry& file) {
        const auto base = offset_in_name(file.name, suffix::log);
        return base && (file.size > 0 || *base > Offset(0));
    });
}

}  // namespace moldau::storage
