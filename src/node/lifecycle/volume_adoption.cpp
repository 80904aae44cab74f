// How a node starts on a volume that is new, lost or restored from an old copy (ADR 0011).

#include <algorithm>
#include <set>

#include <moldau/base/log.h>
#include <moldau/runtime/file_removal.h>
#include <moldau/storage/volume_markers.h>

#include "volumes.h"

namespace moldau::node {
namespace {

using runtime::Task;

Result<bool> holds_replicas(const storage::LogDirectory& directory) {
    MOLDAU_TRY(partitions, directory.partitions());
    return std::ranges::any_of(partitions, [](const storage::PartitionDirectory& each) {
        return each.name.partition.topic != raft::metadata_topic_name;
    });
}

Result<> remove_marker(runtime::Disk& disk, const std::string& directory, std::string_view marker) {
    MOLDAU_CHECK(runtime::remove_if_exists(disk, runtime::join_path(directory, marker)));
    return disk.sync_directory(directory);
}

}  // namespace

bool has_other_controllers(const NodeOptions& options) {
    return !options.is_controller || options.static_voters.size() > 1 || options.bootstrap_servers.size() > 1;
}

Result<> Volumes::inspect_volume() {
    const auto exists = [this](std::string_view name) {
        return world_.disk.exists(runtime::join_path(options_.metadata_dir, name));
    };
    MOLDAU_TRY(is_restored, exists(storage::restored_marker));
    MOLDAU_TRY(skips_recovery, exists(storage::skip_recovery_marker));
    declarations_ = {.is_restored = is_restored, .skips_recovery = skips_recovery};

    const storage::TopicPartition partition = metadata_partition();
    MOLDAU_TRY(has_metadata, exists(storage::partition_directory_name(partition)));
    if (has_metadata) return {};
    const std::set<storage::TopicPartition> noted = metadata_directory_->noted_at_start();
    if (options_.is_controller && !metadata_directory_->written_by_kafka() && !noted.empty() &&
        !noted.contains(partition))
        return fail(Errc::invalid,
                    fmt::format("{} holds replicas, but has never held the metadata log: name the directory that has "
                                "it first in log.dirs, or in metadata.log.dir. If that disk is lost, format a new one "
                                "in its place",
                                options_.metadata_dir));
    if (!has_other_controllers(options_) || metadata_directory_->high_watermark_at_start(partition) == Offset(0))
        return {};
    log::warn("{} has lost its metadata log; this node copies it from the active controller", options_.metadata_dir);
    metadata_directory_->forget_start(partition);
    return metadata_directory_->lower_checkpoints({.high_watermarks = {{partition, Offset(0)}}});
}

Result<> Volumes::adopt_replicas(NodeDirectory& directory, const Control& control) {
    runtime::Disk& disk = world_.disk;
    const std::string stale_marker = runtime::join_path(directory.path(), storage::stale_replicas_marker);
    MOLDAU_TRY(is_restored, disk.exists(runtime::join_path(directory.path(), storage::restored_marker)));
    MOLDAU_TRY(was_stale, disk.exists(stale_marker));
    directory.has_stale_replicas = was_stale;
    if (options_.is_broker && !was_stale && (is_restored || control.is_blank())) {
        MOLDAU_TRY(has_replicas, holds_replicas(*directory.storage));
        directory.has_stale_replicas = is_restored || !has_replicas;
        if (directory.has_stale_replicas) MOLDAU_CHECK(runtime::write_atomically(disk, stale_marker, {}));
    }
    if (!is_restored || directory.has_metadata_log) return {};
    return remove_marker(disk, directory.path(), storage::restored_marker);
}

// The operator's markers go last, so that a crash repeats this step.
Result<> Volumes::adopt_volume(Control& control) {
    runtime::Disk& disk = world_.disk;
    for (NodeDirectory& directory : directories_.open)
        if (directory.takes_replicas) MOLDAU_CHECK(adopt_replicas(directory, control));
    if (!declarations_.is_restored && !declarations_.skips_recovery) return {};
    if (declarations_.is_restored)
        log::warn("{} is declared an old copy; this node catches up with the others before it votes or leads",
                  options_.metadata_dir);
    if (declarations_.skips_recovery)
        log::warn("the operator has skipped the recovery of this node; it votes although it may have lost metadata");
    MOLDAU_CHECK(control.save_resumed_election());
    MOLDAU_CHECK(remove_marker(disk, options_.metadata_dir, storage::restored_marker));
    return remove_marker(disk, options_.metadata_dir, storage::skip_recovery_marker);
}

bool Volumes::has_stale_replicas() const {
    return std::ranges::any_of(directories_.open, &NodeDirectory::has_stale_replicas);
}

Task<Result<>> Volumes::remove_stale_markers() {
    co_return co_await runtime::run_blocking(world_.disk, shard_, [this]() -> Result<> {
        for (const NodeDirectory& directory : directories_.open) {
            if (!directory.has_stale_replicas) continue;
            const Result<> removed = remove_marker(world_.disk, directory.path(), storage::stale_replicas_marker);
            if (!removed && (directory.has_metadata_log || removed.error().code != Errc::io)) return removed;
            if (!removed) directory.storage->set_offline(removed.error());
        }
        return {};
    });
}

}  // namespace moldau::node
