// How a node starts on a volume that is new, lost or restored from an old copy (ADR 0011).

#include <algorithm>
#include <chrono>

#include <moldau/base/log.h>
#include <moldau/storage/volume_markers.h>

#include "life.h"

namespace moldau::node {
namespace {

using runtime::Task;

constexpr runtime::Duration assignment_backoff = std::chrono::milliseconds(200);

Result<bool> holds_replicas(const storage::LogDirectory& directory) {
    MOLDAU_TRY(partitions, directory.partitions());
    return std::ranges::any_of(partitions, [](const storage::PartitionDirectory& each) {
        return each.name.partition.topic != raft::metadata_topic_name;
    });
}

Result<> remove_marker(runtime::Disk& disk, const std::string& directory, std::string_view marker) {
    const Result<> removed = disk.remove(runtime::join_path(directory, marker));
    if (!removed && removed.error().code != Errc::not_found) return removed;
    return disk.sync_directory(directory);
}

struct StaleReplicas {
    std::vector<PartitionKey> replicated;
    std::size_t unreplicated = 0;
};

StaleReplicas find_stale_replicas(const metadata::Image& image, NodeId broker, const ReplicaStore& store) {
    StaleReplicas stale;
    for (const auto& [id, topic] : image.topics_by_id) {
        for (const auto& [index, partition] : topic->partitions) {
            if (std::ranges::count(partition.replicas, broker) == 0) continue;
            const NodeDirectory* directory = store.directory_of({id, index});
            if (directory == nullptr || !directory->has_stale_replicas) continue;
            // Placed on this broker while it was fenced: it never had records.
            if (partition.partition_epoch == 0 && std::ranges::count(partition.isr, broker) == 0) continue;
            if (partition.replicas.size() == 1) {
                ++stale.unreplicated;
            } else {
                stale.replicated.push_back({id, index});
            }
        }
    }
    return stale;
}

}  // namespace

bool Node::Life::has_other_controllers() const {
    return !options_.is_controller || options_.static_voters.size() > 1 || options_.bootstrap_servers.size() > 1;
}

Result<> Node::Life::inspect_volume() {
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
    if (!has_other_controllers() || metadata_directory_->high_watermark_at_start(partition) == Offset(0)) return {};
    log::warn("{} has lost its metadata log; this node copies it from the active controller", options_.metadata_dir);
    metadata_directory_->forget_start(partition);
    return metadata_directory_->lower_checkpoints({.high_watermarks = {{partition, Offset(0)}}});
}

Result<> Node::Life::adopt_replicas(NodeDirectory& directory) {
    runtime::Disk& disk = world_.disk;
    const std::string stale_marker = runtime::join_path(directory.path(), storage::stale_replicas_marker);
    MOLDAU_TRY(is_restored, disk.exists(runtime::join_path(directory.path(), storage::restored_marker)));
    MOLDAU_TRY(was_stale, disk.exists(stale_marker));
    directory.has_stale_replicas = was_stale;
    if (options_.is_broker && !was_stale && (is_restored || control_.is_blank())) {
        MOLDAU_TRY(has_replicas, holds_replicas(*directory.storage));
        directory.has_stale_replicas = is_restored || !has_replicas;
        if (directory.has_stale_replicas) MOLDAU_CHECK(runtime::write_atomically(disk, stale_marker, {}));
    }
    if (!is_restored || directory.has_metadata_log) return {};
    return remove_marker(disk, directory.path(), storage::restored_marker);
}

// The operator's markers go last, so that a crash repeats this step.
Result<> Node::Life::adopt_volume() {
    runtime::Disk& disk = world_.disk;
    for (NodeDirectory& directory : directories_.open)
        if (directory.takes_replicas) MOLDAU_CHECK(adopt_replicas(directory));
    if (!declarations_.is_restored && !declarations_.skips_recovery) return {};
    if (declarations_.is_restored)
        log::warn("{} is declared an old copy; this node catches up with the others before it votes or leads",
                  options_.metadata_dir);
    if (declarations_.skips_recovery)
        log::warn("the operator has skipped the recovery of this node; it votes although it may have lost metadata");
    MOLDAU_CHECK(control_.save_resumed_election());
    MOLDAU_CHECK(remove_marker(disk, options_.metadata_dir, storage::restored_marker));
    return remove_marker(disk, options_.metadata_dir, storage::skip_recovery_marker);
}

Task<Result<>> Node::Life::give_up_stale_replicas() {
    if (std::ranges::none_of(directories_.open, &NodeDirectory::has_stale_replicas)) co_return Result<>{};
    const StaleReplicas stale = find_stale_replicas(*views_[shard_.index()].image, options_.id, *partitions_);
    if (!stale.replicated.empty())
        log::warn(
            "the volume of broker {} was lost or restored: its {} replicas leave the in-sync and eligible sets, "
            "and are copied from the leaders",
            options_.id, stale.replicated.size());
    if (stale.unreplicated > 0)
        log::warn(
            "{} partitions have their only replica on the lost or restored volume of broker {}; they lack records",
            stale.unreplicated, options_.id);
    while (!stale.replicated.empty()) {
        if (auto going_on = check_going_on(); !going_on) co_return going_on;
        const Result<> assigned = co_await assign_replicas(stale.replicated, metadata::replaced_directory);
        if (assigned) break;
        if (assigned.error().code == Errc::unsupported) {
            log::warn("the cluster cannot record lost replicas below metadata.version 17 (3.7-IV2)");
            break;
        }
        co_await changed_.wait(runtime::after(shard_.now(), assignment_backoff));
    }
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
