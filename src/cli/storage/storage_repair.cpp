// storage repair: shows the damage in the segments of a stopped node, and repairs it.

#include <algorithm>

#include <fmt/ranges.h>

#include <moldau/base/log.h>
#include <moldau/base/plural.h>
#include <moldau/metadata/configs.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/storage/dry_run_disk.h>
#include <moldau/storage/journal_replay.h>
#include <moldau/storage/log_directory.h>
#include <moldau/storage/log_repair.h>
#include <moldau/storage/partition_metadata.h>

#include "output/progress.h"
#include "output/table.h"
#include "report.h"
#include "storage/metadata_log.h"
#include "storage/node_properties.h"
#include "storage/storage.h"

namespace moldau::cli {
namespace {

class NodeRepair {
 public:
    NodeRepair(runtime::Disk& disk, const StorageRepair& asked, const NodeProperties& node,
               const metadata::Image& image)
        : disk_(disk), asked_(asked), node_(node), image_(image) {}

    Result<> visit_directory(const std::string& path) {
        MOLDAU_TRY(directory, storage::LogDirectory::open(disk_, path));
        // The journal names positions in the segments, which a repair moves.
        if (!directory->was_clean()) MOLDAU_CHECK(directory->begin_writing());
        storage::KeptJournal journal(disk_, path);
        MOLDAU_CHECK(journal.replay());
        MOLDAU_TRY(entries, directory->partitions());
        for (const auto& [entry_path, name] : entries) {
            const std::string label = storage::partition_directory_name(name.partition);
            const metadata::TopicPtr topic = image_.find_topic(std::string_view(name.partition.topic));
            const metadata::Partition* partition = topic ? topic->partitions.find(name.partition.partition) : nullptr;
            if (name.kind != storage::PartitionDirectoryKind::current || partition == nullptr ||
                (!asked_.partitions.empty() && std::ranges::count(asked_.partitions, label) == 0) ||
                storage::read_partition_metadata(disk_, entry_path).value_or(std::nullopt).value_or(topic->id) !=
                    topic->id)
                continue;
            checked_.push_back(label);
            Result<> done = journal.check_restored(entry_path);
            if (done) done = visit_partition(options_of(*directory, name.partition), *partition);
            if (!done) failures_.push_back(fmt::format("{} cannot be repaired: {}", label, done.error().message));
        }
        return {};
    }

    /// Prints the plan or the result.
    ExitCode report(Terminal& terminal) {
        for (const std::string& name : asked_.partitions)
            if (std::ranges::count(checked_, name) == 0)
                failures_.push_back(
                    fmt::format("this node has no partition '{}'; name its directory, such as orders-0", name));
        std::string text = fmt::format("Checked {}; {} damaged.\n", counted(checked_.size(), "partition"),
                                       counted(damaged_, "is", "are"));
        if (!losses_.empty()) text += "\n" + losses_.text();
        if (!notes_.empty()) text += fmt::format("\n{}\n", fmt::join(notes_, "\n"));
        if (damaged_ > 0 && failures_.empty())
            text += asked_.executes ? "\nDone. Start the node. Files named damaged-* in the partitions' directories "
                                      "hold the bytes that were removed.\n"
                                    : "\nNothing is changed. If you have a copy of these files, put it back. Otherwise "
                                      "add --execute.\n";
        static_cast<void>(terminal.write_output(bytes_of(text)));
        for (const std::string& failure : failures_)
            terminal.write_error(fmt::format("moldau: {}\n", visible(failure)));
        return failures_.empty() ? ExitCode::ok : ExitCode::failed;
    }

 private:
    storage::LogOptions options_of(const storage::LogDirectory& directory, const storage::TopicPartition& name) const {
        const metadata::TopicConfig own = metadata::ConfigView(image_, node_.node_id, node_.file).topic(name.topic);
        storage::LogConfig config{.cleanup_compact = own.cleanup_compact};
        config.index_interval_bytes = own.index_interval_bytes;
        if (own.deletes_copies_on_disable) config.tiering = storage::Tiering::ended;
        if (own.is_tiered) config.tiering = storage::Tiering::copying;
        return directory.options_for(name, config, Timestamp(0));
    }

    Result<> visit_partition(const storage::LogOptions& options, const metadata::Partition& partition) {
        MOLDAU_TRY(damage, storage::find_log_damage(options));
        const std::string label = storage::partition_directory_name(options.name);
        if (damage.drops_segments)
            notes_.push_back(fmt::format(
                "{} has a gap at offset {}, after its last checkpoint. The next start of the node ends the log there, "
                "and saves the later records as a tail. If you have a copy of a lost file, put it back first.",
                label, damage.end));
        if (damage.is_empty()) return {};
        ++damaged_;
        std::vector<NodeId> others = partition.isr;
        others.insert(others.end(), partition.elr.begin(), partition.elr.end());
        std::erase(others, node_.node_id);
        if (!others.empty() && !asked_.ignores_replicas) {
            notes_.push_back(
                fmt::format("{} loses nothing if the replica on broker {} is intact; run this command on that broker "
                            "to check. After its start, this node copies the partition again. If those replicas are "
                            "lost or damaged too, add --ignore-replicas.",
                            label, fmt::join(others, " or ")));
            return asked_.executes ? storage::mark_log_incomplete(options) : Result<>();
        }
        add_losses(label, damage);
        if (options.config.tiering != storage::Tiering::none || metadata::has_remote_storage(node_.file))
            notes_.push_back(fmt::format(
                "If {} is tiered or backed up, the store may have these offsets. After the start, run 'moldau remote "
                "restore' with --as, and with --at and a time before this repair.",
                label));
        others = partition.replicas;
        std::erase(others, node_.node_id);
        if (!others.empty() && !asked_.ignores_replicas)
            return fail(
                Errc::invalid,
                fmt::format(
                    "broker {} was not in sync when this node stopped, but may have these offsets. Copy its segment "
                    "here if 'moldau log dump' shows the same range. To accept their loss, add --ignore-replicas",
                    fmt::join(others, " or ")));
        if (!asked_.executes) return {};
        MOLDAU_CHECK(storage::repair_log(options, damage));
        MOLDAU_TRY(left, storage::find_log_damage(options));
        if (!left.is_empty())
            failures_.push_back(
                fmt::format("{} is partly repaired: a check after the repair found more damage. Run the command "
                            "without --execute to see the further loss, then with it",
                            label));
        return {};
    }

    void add_losses(const std::string& label, const storage::LogDamage& damage) {
        for (const storage::DamagedSegment& segment : damage.segments)
            for (const storage::SegmentDamage& each : segment.damage)
                losses_.add({label, each.first < each.end ? fmt::format("{} to {}", each.first, each.end - 1) : "none",
                             size_text(static_cast<std::int64_t>(each.size_bytes)),
                             segment.is_missing ? "-" : storage::offset_file_name(segment.base, storage::suffix::log),
                             visible(each.cause)});
        for (const storage::DamagedSegment& segment : damage.segments)
            for (const storage::SegmentDamage& each : segment.damage)
                for (const storage::LostEnd& end : each.lost_ends)
                    if (!end.commits)
                        notes_.push_back(
                            fmt::format("{} has lost the outcome of a transaction, so after the repair it will "
                                        "count as aborted: read_committed consumers will also skip the records of "
                                        "producer {} from offset {} to {}.",
                                        label, end.producer_id, end.first_offset, each.first - 1));
        if (damage.is_incomplete)
            notes_.push_back(fmt::format(
                "{} was found marked as incomplete. If the cause was a damaged journal, it may lose up to a minute "
                "of records from offset {} on.",
                label, damage.end));
        if (damage.has_transactions)
            notes_.push_back(fmt::format(
                "{} may lose the end of a transaction. If 'moldau txn find-hanging' lists one after the start, it was "
                "probably committed, so save its records with 'moldau consume' before you abort it.",
                label));
    }

    runtime::Disk& disk_;
    const StorageRepair& asked_;
    const NodeProperties& node_;
    const metadata::Image& image_;
    std::vector<std::string> checked_;
    std::size_t damaged_ = 0;
    Table losses_{{{"PARTITION"}, {"LOST OFFSETS"}, {"DAMAGED", Align::right}, {"SEGMENT"}, {"CAUSE"}}};
    std::vector<std::string> notes_;
    std::vector<std::string> failures_;
};

/// Returns the locks, which keep the node from starting meanwhile.
Result<std::vector<std::unique_ptr<runtime::DirectoryLock>>> lock_directories(runtime::Disk& disk,
                                                                              const std::vector<std::string>& paths) {
    std::vector<std::unique_ptr<runtime::DirectoryLock>> locks;
    for (const std::string& path : paths) {
        auto lock = disk.lock(path);
        if (!lock && lock.error().code == Errc::exists)
            return fail(Errc::io, fmt::format("the node still uses {}; stop it first", path));
        if (!lock) return std::unexpected(std::move(lock).error());
        locks.push_back(std::move(*lock));
    }
    return locks;
}

}  // namespace

ExitCode run_command(Environment& environment, const StorageRepair& asked) {
    const Outcome<NodeProperties> node = load_node_properties(environment, asked.config);
    if (!node) return report_failure(environment, node.error());
    log::set_sink([](log::Level, std::string_view) {}, log::Level::error);
    auto locks = lock_directories(environment.disk(), node->log_dirs);
    if (!locks) return report_failure(environment, failure_of(locks.error()));
    const Result<StoredMetadata> stored = read_stored_metadata(environment.disk(), node->metadata_dir);
    if (!stored) return report_failure(environment, failure_of(stored.error()));
    // A real run takes the lock of each directory again when it opens it.
    if (asked.executes) locks->clear();
    storage::DryRunDisk unchanged(environment.disk());
    NodeRepair repair(asked.executes ? environment.disk() : unchanged, asked, *node, stored->image);
    for (const std::string& path : node->replica_dirs)
        if (const Result<> done = repair.visit_directory(path); !done)
            return report_failure(environment, {FailureKind::other, done.error().message});
    return repair.report(environment.terminal());
}

}  // namespace moldau::cli
