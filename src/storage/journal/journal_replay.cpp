#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/storage/journal_replay.h>
#include <moldau/storage/log_names.h>
#include <moldau/storage/spare_file.h>

#include "journal_files.h"

namespace moldau::storage {
namespace {

/// Segments whose writes are under way together, before the first of them is synced.
constexpr std::size_t segments_synced_together = 64;
constexpr std::uint64_t compared_at_once_bytes = 64 << 10;

struct MarkedLog {
    std::string directory;
    JournalToken token;
};

struct ComparedRun {
    std::shared_ptr<runtime::File> segment;
    const JournalRun* run;
    bool is_present;
};

Result<std::vector<JournalToken>> list_tokens(runtime::Disk& disk, const std::string& partition_directory) {
    std::vector<JournalToken> tokens;
    const auto files = disk.list(partition_directory);
    if (!files && files.error().code == Errc::not_found) return tokens;
    if (!files) return std::unexpected(files.error());
    for (const runtime::DirectoryEntry& file : *files)
        if (const JournalToken token = token_of_marker(file.name); token != JournalToken::none) tokens.push_back(token);
    return tokens;
}

Result<std::vector<MarkedLog>> list_marked_logs(runtime::Disk& disk, const std::string& directory,
                                                const LoadedJournal& journal) {
    std::vector<MarkedLog> logs;
    if (journal.runs.empty() && journal.damage.empty()) return logs;
    MOLDAU_TRY(partitions, disk.list(directory));
    for (const runtime::DirectoryEntry& partition : partitions) {
        const auto name = parse_partition_directory(partition.name);
        if (!partition.is_directory || !name || name->kind == PartitionDirectoryKind::removed) continue;
        const std::string path = runtime::join_path(directory, partition.name);
        MOLDAU_TRY(tokens, list_tokens(disk, path));
        for (const JournalToken token : tokens) logs.push_back({path, token});
    }
    return logs;
}

std::string segment_path_of(const MarkedLog& log, Offset base) {
    return runtime::join_path(log.directory, offset_file_name(base, suffix::log));
}

/// Reads through a small buffer, because fresh memory for a long run costs more than the comparison.
Result<bool> has_run(const runtime::File& segment, const JournalRun& run) {
    Bytes buffer(std::min(run.size_bytes, compared_at_once_bytes));
    ByteView stored;
    std::uint64_t position = run.position;
    for (ByteView part : run.parts) {
        while (!part.empty()) {
            if (stored.empty()) {
                MOLDAU_TRY(count, segment.read_at(buffer, position));
                if (count == 0) return false;
                stored = ByteView(buffer).first(count);
                position += count;
            }
            const std::size_t size = std::min(part.size(), stored.size());
            if (text_of(part.first(size)) != text_of(stored.first(size))) return false;
            part = part.subspan(size);
            stored = stored.subspan(size);
        }
    }
    return true;
}

/// Compares the runs of a log with its segments, and counts them in `summary`.
Result<std::vector<ComparedRun>> compare_runs(runtime::Disk& disk, const LoadedJournal& journal, const MarkedLog& log,
                                              runtime::OpenMode mode, JournalSummary& summary) {
    MOLDAU_ASSERT(log.token != JournalToken::none);
    std::vector<ComparedRun> compared;
    const auto runs = journal.runs.find(log.token);
    if (runs == journal.runs.end()) return compared;
    std::shared_ptr<runtime::File> segment;
    Offset open_base = no_offset;
    for (const JournalRun& run : runs->second) {
        if (run.segment_base != open_base) {
            auto file = disk.open(segment_path_of(log, run.segment_base), mode);
            // A truncation has removed the segment, and the crash came before it replaced the marker.
            if (!file && file.error().code == Errc::not_found) continue;
            if (!file) return std::unexpected(std::move(file).error());
            segment = *std::move(file);
            open_base = run.segment_base;
        }
        MOLDAU_TRY(is_present, has_run(*segment, run));
        summary.bytes += run.size_bytes;
        if (!is_present) summary.missing_bytes += run.size_bytes;
        compared.push_back({segment, &run, is_present});
    }
    ++summary.partitions;
    return compared;
}

Result<JournalSummary> compare_logs(runtime::Disk& disk, const LoadedJournal& journal,
                                    const std::vector<MarkedLog>& logs) {
    JournalSummary summary;
    for (const MarkedLog& log : logs) MOLDAU_CHECK(compare_runs(disk, journal, log, runtime::OpenMode::read, summary));
    return summary;
}

/// Returns whether the log's segment reaches the end of an entry, of which `header` is all that may be intact.
bool reaches_entry(runtime::Disk& disk, const MarkedLog& log, ByteView header) {
    MOLDAU_ASSERT(header.size() >= JournalEntry::header_bytes);
    const Offset base(load_big_endian<std::int64_t>(&header[8]));
    if (base < Offset(0)) return false;
    const std::uint64_t end =
        std::uint64_t{load_big_endian<std::uint32_t>(&header[16])} + load_big_endian<std::uint32_t>(&header[20]);
    const auto segment = disk.open(segment_path_of(log, base), runtime::OpenMode::read);
    return segment && (*segment)->size().value_or(0) >= end;
}

/// Returns the logs that may lack records which were in the damaged parts. Intact groups follow those parts. If the
/// segments hold all their entries, no unsynced write was lost, and only the remains of an entry count against a log.
std::vector<MarkedLog> find_incomplete(runtime::Disk& disk, const LoadedJournal& journal,
                                       const std::vector<MarkedLog>& logs, bool has_lost_writes) {
    if (journal.has_illegible_file || (has_lost_writes && !journal.damaged_parts.empty())) return logs;
    std::map<JournalToken, const MarkedLog*> unsuspected;
    for (const MarkedLog& log : logs) unsuspected.emplace(log.token, &log);
    std::vector<MarkedLog> incomplete;
    for (ByteView part : journal.damaged_parts) {
        for (; part.size() >= JournalEntry::header_bytes; part = part.subspan(1)) {
            const auto log = unsuspected.find(JournalToken{load_big_endian<std::uint64_t>(part.data())});
            if (log == unsuspected.end() || reaches_entry(disk, *log->second, part)) continue;
            incomplete.push_back(*log->second);
            unsuspected.erase(log);
        }
    }
    return incomplete;
}

/// Returns the number of marked logs. The marks precede the replay, which removes the traces of a power cut.
Result<std::size_t> mark_incomplete(runtime::Disk& disk, const LoadedJournal& journal,
                                    const std::vector<MarkedLog>& logs) {
    if (journal.damage.empty()) return 0;
    MOLDAU_TRY(compared, compare_logs(disk, journal, logs));
    const std::vector<MarkedLog> incomplete = find_incomplete(disk, journal, logs, compared.missing_bytes > 0);
    for (const MarkedLog& log : incomplete) {
        MOLDAU_CHECK(disk.open(runtime::join_path(log.directory, incomplete_file_name), runtime::OpenMode::create));
        MOLDAU_CHECK(disk.sync_directory(log.directory));
    }
    return incomplete.size();
}

/// Writes runs into their segments, and syncs many segments together.
class RunWriter {
 public:
    RunWriter(runtime::Disk& disk, const std::string& directory) : disk_(disk), directory_(directory) {}

    /// Writes the runs of one log. Returns false if the disk has no room for all.
    Result<bool> write(const std::vector<ComparedRun>& runs) {
        MOLDAU_TRY(fits, has_room_for(runs));
        if (!fits) return false;
        for (const auto& [segment, run, is_present] : runs) {
            MOLDAU_TRY(size, segment->size());
            // All bytes before a run were durable when it was written, so a truncation has removed them since.
            if (run->position > size) continue;
            // Bytes that are present are written too, because the page cache keeps those whose write-back has failed.
            const Result<> written = segment->write_at(run->parts, run->position);
            if (!written && written.error().code != Errc::no_space) return std::unexpected(written.error());
            if (!written && !is_present) return false;
            segment->write_back(run->position, run->size_bytes);
            if (!unsynced_.empty() && unsynced_.back() == segment) continue;
            MOLDAU_ASSERT(unsynced_.size() <= segments_synced_together);
            if (unsynced_.size() == segments_synced_together) MOLDAU_CHECK(sync());
            unsynced_.push_back(segment);
        }
        return true;
    }

    Result<> sync() {
        for (const auto& segment : std::exchange(unsynced_, {})) MOLDAU_CHECK(segment->sync());
        return {};
    }

 private:
    // Half of the room that the spare file lends to a start stays free. Otherwise the node could not register.
    Result<bool> has_room_for(const std::vector<ComparedRun>& runs) const {
        std::uint64_t missing_bytes = 0;
        for (const ComparedRun& each : runs)
            if (!each.is_present) missing_bytes += each.run->size_bytes;
        if (missing_bytes == 0) return true;
        MOLDAU_TRY(space, disk_.space(directory_));
        const std::uint64_t spare_bytes = std::min(SpareFile::max_size_bytes, space.total_bytes / SpareFile::share);
        return space.free_bytes >= missing_bytes + spare_bytes / 4;
    }

    runtime::Disk& disk_;
    const std::string& directory_;
    std::vector<std::shared_ptr<runtime::File>> unsynced_;
};

Result<JournalSummary> restore_logs(runtime::Disk& disk, const std::string& directory, const LoadedJournal& journal,
                                    const std::vector<MarkedLog>& logs) {
    JournalSummary summary;
    RunWriter writer(disk, directory);
    for (const MarkedLog& log : logs) {
        MOLDAU_TRY(runs, compare_runs(disk, journal, log, runtime::OpenMode::read_write, summary));
        MOLDAU_TRY(is_restored, writer.write(runs));
        if (!is_restored) summary.unrestored.insert(log.token);
    }
    MOLDAU_CHECK(writer.sync());
    return summary;
}

}  // namespace

Result<JournalSummary> inspect_journal(runtime::Disk& disk, const std::string& directory) {
    MOLDAU_TRY(journal, load_journal(disk, directory, true));
    MOLDAU_TRY(logs, list_marked_logs(disk, directory, journal));
    MOLDAU_TRY(summary, compare_logs(disk, journal, logs));
    summary.damage = journal.damage;
    summary.incomplete = find_incomplete(disk, journal, logs, summary.missing_bytes > 0).size();
    return summary;
}

Result<JournalSummary> replay_journal(runtime::Disk& disk, const std::string& directory) {
    MOLDAU_TRY(journal, load_journal(disk, directory, true));
    MOLDAU_TRY(logs, list_marked_logs(disk, directory, journal));
    MOLDAU_TRY(incomplete, mark_incomplete(disk, journal, logs));
    MOLDAU_TRY(summary, restore_logs(disk, directory, journal, logs));
    summary.damage = journal.damage;
    summary.incomplete = incomplete;
    return summary;
}

Result<> KeptJournal::replay() {
    Result<> replayed = restore_and_remove();
    if (!replayed) failure_ = replayed.error();
    return replayed;
}

Result<> KeptJournal::restore_and_remove() {
    MOLDAU_TRY(names, list_kept_journal_files(disk_, directory_));
    if (names.empty()) {
        unrestored_.emplace();
        return {};
    }
    MOLDAU_TRY(journal, load_journal(disk_, directory_, false));
    MOLDAU_TRY(logs, list_marked_logs(disk_, directory_, journal));
    // The other logs may be in use by now.
    if (unrestored_) std::erase_if(logs, [this](const MarkedLog& log) { return !unrestored_->contains(log.token); });
    MOLDAU_TRY(summary, restore_logs(disk_, directory_, journal, logs));
    unrestored_ = std::move(summary.unrestored);
    if (!unrestored_->empty()) return {};
    log::info("{}: all records that waited for room are restored from the journal", directory_);
    for (const std::string& name : names) MOLDAU_CHECK(disk_.remove(runtime::join_path(directory_, name)));
    return disk_.sync_directory(directory_);
}

Result<> KeptJournal::check_restored(const std::string& partition_directory) const {
    if (!unrestored_) return std::unexpected(failure_);
    if (unrestored_->empty()) return {};
    MOLDAU_TRY(tokens, list_tokens(disk_, partition_directory));
    if (std::ranges::none_of(tokens, [this](JournalToken token) { return unrestored_->contains(token); })) return {};
    return fail(Errc::no_space,
                fmt::format("the last records of {} are only in the journal, and the disk has no room to restore them. "
                            "Free space in {}; the running broker then opens the partition",
                            partition_directory, directory_));
}

}  // namespace moldau::storage
