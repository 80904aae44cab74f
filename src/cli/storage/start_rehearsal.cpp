#include "storage/start_rehearsal.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include <fmt/format.h>

#include <moldau/metadata/configs.h>
#include <moldau/metadata/directories.h>
#include <moldau/metadata/replica_placement.h>
#include <moldau/raft/quorum_state.h>
#include <moldau/raft/snapshot.h>
#include <moldau/raft/types.h>
#include <moldau/storage/dry_run_disk.h>
#include <moldau/storage/journal_replay.h>
#include <moldau/storage/log_directory.h>
#include <moldau/storage/new_partitions.h>
#include <moldau/storage/partition_metadata.h>
#include <moldau/storage/tail_files.h>

namespace moldau::cli {
namespace {

class StartRehearsal {
 public:
    StartRehearsal(runtime::Disk& disk, const NodeProperties& node, const StoredMetadata& stored)
        : real_disk_(disk), disk_(disk), node_(node), stored_(stored) {}

    Rehearsal run() && {
        for (const std::string& path : node_.log_dirs)
            if (const Result<> opened = open_directory(path); !opened)
                result_.failures.push_back(opened.error().message);
        if (!result_.failures.empty()) return std::move(result_);
        for (const auto& [name, topic] : stored_.image.topics_by_name)
            for (const auto& [index, partition] : topic->partitions)
                if (std::ranges::count(partition.replicas, node_.node_id) > 0) open_replica(*topic, index, partition);
        for (const std::string& path : node_.replica_dirs)
            if (const Result<> listed = note_new_tails(path); !listed)
                result_.failures.push_back(listed.error().message);
        return std::move(result_);
    }

 private:
    struct Directory {
        std::unique_ptr<storage::LogDirectory> storage;
        storage::KeptJournal journal;
        std::set<storage::TopicPartition> replicas{};
        std::set<std::pair<TopicId, PartitionIndex>> moved{};  ///< of which files of a move are there
    };

    Result<> open_directory(const std::string& path) {
        MOLDAU_TRY(opened, storage::LogDirectory::open(disk_, path));
        if (path == node_.metadata_dir) MOLDAU_CHECK(open_metadata_log(*opened));
        MOLDAU_CHECK(opened->begin_writing());
        if (std::ranges::count(node_.replica_dirs, path) == 0) return {};
        Directory directory{std::move(opened), storage::KeptJournal(disk_, path)};
        MOLDAU_CHECK(directory.journal.replay());
        MOLDAU_TRY(entries, directory.storage->partitions());
        for (const auto& [entry_path, name] : entries) {
            if (name.kind == storage::PartitionDirectoryKind::current) directory.replicas.insert(name.partition);
            if (name.kind != storage::PartitionDirectoryKind::future) continue;
            if (const auto id = stored_topic_id(entry_path)) directory.moved.emplace(*id, name.partition.partition);
        }
        states_.push_back({.id = directory.storage->meta()->directory_id.value_or(Uuid())});
        directories_.push_back(std::move(directory));
        return {};
    }

    Result<> note_new_tails(const std::string& path) {
        MOLDAU_TRY(tails, storage::list_saved_tails(disk_, path));
        for (const storage::SavedTail& tail : tails) {
            MOLDAU_TRY(is_old, real_disk_.exists(storage::tail_path(path, tail.id)));
            if (is_old || !storage::is_reported(tail)) continue;
            result_.cut.push_back(fmt::format("partition {} would lose the offsets {} to {}",
                                              storage::partition_directory_name(tail.partition), tail.first,
                                              tail.end - 1));
        }
        return {};
    }

    Result<> check_election_file(const std::string& directory, std::string_view name,
                                 Result<raft::ElectionState> (*decode)(std::string_view)) {
        const std::string path = runtime::join_path(directory, name);
        const Result<Bytes> content = runtime::read_whole(disk_, path);
        if (!content && content.error().code != Errc::not_found) return std::unexpected(content.error());
        if (!content || decode(text_of(*content))) return {};
        return fail(Errc::corrupt,
                    fmt::format("{} is damaged: remove the file, and the node recovers its election state", path));
    }

    Result<> open_metadata_log(const storage::LogDirectory& directory) {
        storage::LogOptions options =
            directory.options_for({std::string(raft::metadata_topic_name), PartitionIndex(0)}, {}, Timestamp(0));
        const std::string conflict_path = runtime::join_path(options.directory, raft::conflict_file_name);
        if (disk_.exists(conflict_path).value_or(false))
            return fail(Errc::corrupt, fmt::format("the node does not start while {} exists. See 'Conflicting "
                                                   "metadata' in docs/operating/recovery.md for the repair",
                                                   conflict_path));
        MOLDAU_CHECK(check_election_file(options.directory, raft::quorum_state_file_name, raft::decode_quorum_state));
        MOLDAU_CHECK(check_election_file(options.directory, raft::vote_file_name, raft::decode_vote));
        // In both cases another controller supplies the log.
        const bool has_other_controllers = !node_.is_controller || node_.has_other_nodes;
        if (has_other_controllers && !disk_.exists(options.directory).value_or(true)) return {};
        if (disk_.exists(runtime::join_path(options.directory, raft::replacement_file_name)).value_or(false)) return {};

        options.topic_id = raft::metadata_topic_id;
        options.recovery_point = options.log_start = stored_.snapshot_end;
        options.log_start_is_exact = false;
        MOLDAU_TRY(log, storage::Log::open(options));
        const bool follows_snapshot =
            log->log_start() <= stored_.snapshot_end && stored_.snapshot_end <= log->log_end();
        if (follows_snapshot && log->log_end() <= stored_.intact_end) return {};
        return fail(
            Errc::corrupt,
            fmt::format("{} holds the offsets {} to {}, but its newest whole snapshot ends at {} and its "
                        "intact records at {}. See 'Damaged files' in docs/operating/recovery.md for the repair",
                        options.directory, log->log_start(), log->log_end(), stored_.snapshot_end, stored_.intact_end));
    }

    std::optional<TopicId> stored_topic_id(const std::string& path) {
        return storage::read_partition_metadata(disk_, path).value_or(std::nullopt);
    }

    metadata::UnplacedReplica survey(const metadata::Topic& topic, const storage::TopicPartition& name,
                                     const Uuid& recorded) {
        // The stored metadata does not tell who leads after the start.
        metadata::UnplacedReplica replica{.recorded = recorded, .has_leader = false};
        for (std::size_t i = 0; i < directories_.size(); ++i) {
            const Directory& directory = directories_[i];
            if (recorded == states_[i].id && directory.moved.contains({topic.id, name.partition}))
                replica.has_moved_away = true;
            const std::string path =
                runtime::join_path(directory.storage->path(), storage::partition_directory_name(name));
            if (!directory.replicas.contains(name) || stored_topic_id(path).value_or(topic.id) != topic.id) continue;
            if (metadata::may_be_recorded_in(recorded, states_[i].id) || storage::has_records(disk_, path))
                replica.found_in.push_back(i);
        }
        return replica;
    }

    void open_replica(const metadata::Topic& topic, PartitionIndex index, const metadata::Partition& partition) {
        using Action = metadata::ReplicaPlacement::Action;
        const storage::TopicPartition name{topic.name, index};
        const auto placement = metadata::place_replica(
            survey(topic, name, metadata::directory_of(partition, node_.node_id)), states_, false);
        const std::string label = storage::partition_directory_name(name);
        if (placement.action == Action::conflict) {
            result_.failures.push_back(
                fmt::format("{} is in several log directories: move the copies that are out of date elsewhere", label));
        } else if (placement.action == Action::open || placement.action == Action::assign) {
            if (const Result<> opened = open_log(directories_[placement.directory], topic, name)) {
                ++result_.opened_replicas;
            } else {
                result_.offline.push_back(fmt::format("partition {} is offline: {}", label, opened.error().message));
            }
        } else if (partition.replicas.size() > 1) {
            ++result_.lost_replicas;
        } else {
            result_.offline.push_back(fmt::format(
                "partition {} is offline: its only replica was in a directory that is missing from log.dirs", label));
        }
    }

    Result<> open_log(const Directory& directory, const metadata::Topic& topic, const storage::TopicPartition& name) {
        // No other settings of a topic decide whether its logs open.
        const metadata::ConfigView settings(stored_.image, node_.node_id, node_.file);
        const metadata::TopicConfig own = settings.topic(topic.name);
        storage::LogConfig config{.cleanup_compact = own.cleanup_compact};
        if (own.deletes_copies_on_disable) config.tiering = storage::Tiering::ended;
        if (own.is_tiered) config.tiering = storage::Tiering::copying;
        storage::LogOptions options = directory.storage->options_for(name, config, Timestamp(0));
        options.topic_id = topic.id;
        // A start moves the directory of a deleted topic of this name aside.
        if (const auto id = stored_topic_id(options.directory); id && !stored_.image.find_topic(*id)) return {};
        MOLDAU_CHECK(directory.journal.check_restored(options.directory));
        MOLDAU_CHECK(storage::Log::open(options));
        return {};
    }

    runtime::Disk& real_disk_;
    storage::DryRunDisk disk_;
    const NodeProperties& node_;
    const StoredMetadata& stored_;
    std::vector<Directory> directories_;            ///< those for replicas
    std::vector<metadata::DirectoryState> states_;  ///< of each
    Rehearsal result_;
};

}  // namespace

Rehearsal rehearse_start(runtime::Disk& disk, const NodeProperties& node, const StoredMetadata& stored) {
    return StartRehearsal(disk, node, stored).run();
}

}  // namespace moldau::cli
