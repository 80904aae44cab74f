#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <unordered_map>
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

/// Of the entries that are in memory at once.
constexpr std::size_t replayed_at_once_bytes = 32 << 20;
constexpr std::size_t compared_at_once_bytes = 64 << 10;

/// Adjacent entries of one segment.
struct JournalRun {
    Offset segment_base;
    std::uint64_t position;
    Bytes bytes{};
};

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
                                                const ScannedJournal& journal) {
    std::vector<MarkedLog> logs;
    if (journal.files.empty() && journal.damage.empty()) return logs;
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
    Bytes buffer(std::min(run.bytes.size(), compared_at_once_bytes));
    for (std::size_t done = 0; done < run.bytes.size(); done += buffer.size()) {
        buffer.resize(std::min(buffer.size(), run.bytes.size() - done));
        MOLDAU_TRY(count, segment.read_at(buffer, run.position + done));
        if (count < buffer.size() || !text_of(run.bytes).substr(done).starts_with(text_of(buffer))) return false;
    }
    return true;
}

/// Compares runs of a log with its segments, and counts them in `summary`.
Result<std::vector<ComparedRun>> compare_runs(runtime::Disk& disk, const MarkedLog& log,
                                              const std::vector<JournalRun>& runs, runtime::OpenMode mode,
                                              JournalSummary& summary) {
    MOLDAU_ASSERT(log.token != JournalToken::none);
    std::vector<ComparedRun> compared;
    std::shared_ptr<runtime::File> segment;
    Offset open_base = no_offset;
    for (const JournalRun& run : runs) {
        if (run.segment_base != open_base) {
            auto file = disk.open(segment_path_of(log, run.segment_base), mode);
            // A truncation has removed the segment, and the crash came before it replaced the marker.
            if (!file && file.error().code == Errc::not_found) continue;
            if (!file) return std::unexpected(std::move(file).error());
            segment = *std::move(file);
            open_base = run.segment_base;
        }
        MOLDAU_TRY(is_present, has_run(*segment, run));
        summary.bytes += run.bytes.size();
        if (!is_present) summary.missing_bytes += run.bytes.size();
        compared.push_back({segment, &run, is_present});
    }
    return compared;
}

void add_entry(std::vector<JournalRun>& runs, const JournalEntry& entry) {
    if (runs.empty() || runs.back().segment_base != entry.segment_base ||
        runs.back().position + runs.back().bytes.size() != entry.position)
        runs.push_back({entry.segment_base, entry.position});
    runs.back().bytes.insert(runs.back().bytes.end(), entry.bytes.begin(), entry.bytes.end());
}

using RestoreRuns = std::function<Result<>(const MarkedLog&, const std::vector<ComparedRun>&)>;

/// Compares the entries of `logs` with their segments, a portion of the journal at a time. `restore`, if given, gets
/// the runs of each portion, and may write to their segments.
Result<JournalSummary> compare_logs(runtime::Disk& disk, ScannedJournal& journal, const std::vector<MarkedLog>& logs,
                                    const RestoreRuns& restore = nullptr) {
    const auto mode = restore ? runtime::OpenMode::read_write : runtime::OpenMode::read;
    JournalSummary summary;
    std::set<const MarkedLog*> with_entries;
    std::unordered_map<JournalToken, std::vector<JournalRun>> portion;
    for (const MarkedLog& log : logs) portion.try_emplace(log.token);
    std::size_t portion_bytes = 0;
    const auto finish_portion = [&]() -> Result<> {
        for (const MarkedLog& log : logs) {
            if (portion.at(log.token).empty()) continue;
            with_entries.insert(&log);
            MOLDAU_TRY(compared, compare_runs(disk, log, portion.at(log.token), mode, summary));
            if (restore) MOLDAU_CHECK(restore(log, compared));
        }
        for (auto& [token, runs] : portion) runs.clear();
        portion_bytes = 0;
        return {};
    };
    const auto take = [&](const JournalEntry& entry) -> Result<> {
        const auto runs = portion.find(entry.token);
        if (runs == portion.end()) return {};
        add_entry(runs->second, entry);
        portion_bytes += entry.bytes.size();
        return portion_bytes < replayed_at_once_bytes ? Result<>() : finish_portion();
    };
    for (JournalFile& file : journal.files) MOLDAU_CHECK(for_each_entry(file.bytes, file.content, take));
    MOLDAU_CHECK(finish_portion());
    summary.partitions = with_entries.size();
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
Result<std::vector<MarkedLog>> find_incomplete(runtime::Disk& disk, ScannedJournal& journal,
                                               const std::vector<MarkedLog>& logs, bool has_lost_writes) {
    if (journal.has_illegible_file) return logs;
    std::map<JournalToken, const MarkedLog*> unsuspected;
    for (const MarkedLog& log : logs) unsuspected.emplace(log.token, &log);
    std::vector<MarkedLog> incomplete;
    for (JournalFile& file : journal.files) {
        if (has_lost_writes && !file.damaged_parts.empty()) return logs;
        for (auto [position, end] : file.damaged_parts) {
            for (; position + JournalEntry::header_bytes <= end; ++position) {
                const ByteView header = file.bytes.from(position, JournalEntry::header_bytes);
                const auto log = unsuspected.find(JournalToken{load_big_endian<std::uint64_t>(header.data())});
                if (log == unsuspected.end() || reaches_entry(disk, *log->second, header)) continue;
                incomplete.push_back(*log->second);
                unsuspected.erase(log);
            }
        }
        MOLDAU_CHECK(file.bytes.status());
    }
    return incomplete;
}

/// Returns the number of marked logs. The marks precede the replay, which removes the traces of a power cut.
Result<std::size_t> mark_incomplete(runtime::Disk& disk, ScannedJournal& journal, const std::vector<MarkedLog>& logs) {
    if (journal.damage.empty()) return 0;
    MOLDAU_TRY(compared, compare_logs(disk, journal, logs));
    MOLDAU_TRY(incomplete, find_incomplete(disk, journal, logs, compared.missing_bytes > 0));
    for (const MarkedLog& log : incomplete) {
        MOLDAU_CHECK(disk.open(runtime::join_path(log.directory, incomplete_file_name), runtime::OpenMode::create));
        MOLDAU_CHECK(disk.sync_directory(log.directory));
    }
    return incomplete.size();
}

/// Writes runs into their segments, and syncs these together.
class RunWriter {
 public:
    RunWriter(runtime::Disk& disk, const std::string& directory) : disk_(disk), directory_(directory) {}

    /// Writes the runs of one log. Returns false if the disk has no room for all.
    Result<bool> write(const MarkedLog& log, const std::vector<ComparedRun>& runs) {
        for (const auto& [segment, run, is_present] : runs) {
            MOLDAU_TRY(size, segment->size());
            // A truncation has removed the bytes before the run, or the journal had no room for them.
            if (run->position > size) continue;
            // Bytes that are present are written too, because the page cache keeps those whose write-back has failed.
            const Result<> written = segment->write_at(std::array<ByteView, 1>{run->bytes}, run->position);
            if (!written && written.error().code != Errc::no_space) return std::unexpected(written.error());
            if (!written && !is_present) return false;
            unsynced_.insert(segment_path_of(log, run->segment_base));
        }
        return true;
    }

    Result<> sync() {
        if (unsynced_.empty()) return {};
        MOLDAU_CHECK(disk_.sync_together(directory_, std::vector(unsynced_.begin(), unsynced_.end()), {}));
        // That misses directories linked to other disks, and errors before Linux 5.8. The journal is removed next.
        for (const std::string& path : unsynced_) MOLDAU_CHECK(runtime::sync_file(disk_, path));
        return {};
    }

 private:
    runtime::Disk& disk_;
    const std::string& directory_;
    std::set<std::string> unsynced_;
};

/// Returns the logs for whose entries the disk has no room. It precedes the writes, because a partly restored log stays
/// offline too. Half of the room that the spare file lends stays free. Otherwise the node could not register.
Result<std::set<JournalToken>> find_without_room(runtime::Disk& disk, const std::string& directory,
                                                 ScannedJournal& journal, const std::vector<MarkedLog>& logs) {
    std::set<JournalToken> without_room;
    if (logs.empty()) return without_room;
    MOLDAU_TRY(space, disk.space(directory));
    const std::uint64_t spare_bytes = std::min(SpareFile::max_size_bytes, space.total_bytes / SpareFile::share);
    // The recovery of a log writes indexes, epochs and a snapshot: 32 KiB at most, unless the disk is tiny.
    const std::uint64_t recovery_bytes = spare_bytes / 32;
    std::uint64_t room = space.free_bytes - std::min(space.free_bytes, spare_bytes / 4);
    std::uint64_t most_needed = logs.size() * recovery_bytes;
    for (const JournalFile& file : journal.files) most_needed += file.content.end_position;
    if (most_needed <= room) return without_room;

    std::map<JournalToken, std::uint64_t> needed;
    const auto count = [&](const MarkedLog& log, const std::vector<ComparedRun>& runs) {
        for (const ComparedRun& each : runs)
            if (!each.is_present) needed.try_emplace(log.token, recovery_bytes).first->second += each.run->bytes.size();
        return Result<>();
    };
    MOLDAU_CHECK(compare_logs(disk, journal, logs, count));
    room -= std::min(room, (logs.size() - needed.size()) * recovery_bytes);  // the others open in any case
    for (const MarkedLog& log : logs) {
        if (needed[log.token] > room) {
            without_room.insert(log.token);
        } else {
            room -= needed[log.token];
        }
    }
    return without_room;
}

Result<JournalSummary> restore_logs(runtime::Disk& disk, const std::string& directory, ScannedJournal& journal,
                                    const std::vector<MarkedLog>& logs) {
    RunWriter writer(disk, directory);
    MOLDAU_TRY(unrestored, find_without_room(disk, directory, journal, logs));
    const auto restore = [&](const MarkedLog& log, const std::vector<ComparedRun>& runs) -> Result<> {
        if (unrestored.contains(log.token)) return {};
        MOLDAU_TRY(is_restored, writer.write(log, runs));
        if (!is_restored) unrestored.insert(log.token);
        return {};
    };
    MOLDAU_TRY(summary, compare_logs(disk, journal, logs, restore));
    MOLDAU_CHECK(writer.sync());
    summary.unrestored = std::move(unrestored);
    return summary;
}

}  // namespace

Result<JournalSummary> inspect_journal(runtime::Disk& disk, const std::string& directory) {
    MOLDAU_TRY(journal, scan_journal(disk, directory, true));
    MOLDAU_TRY(logs, list_marked_logs(disk, directory, journal));
    MOLDAU_TRY(summary, compare_logs(disk, journal, logs));
    summary.damage = journal.damage;
    MOLDAU_TRY(incomplete, find_incomplete(disk, journal, logs, summary.missing_bytes > 0));
    summary.incomplete = incomplete.size();
    return summary;
}

Result<JournalSummary> replay_journal(runtime::Disk& disk, const std::string& directory) {
    MOLDAU_TRY(journal, scan_journal(disk, directory, true));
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
    MOLDAU_TRY(journal, scan_journal(disk_, directory_, false));
    MOLDAU_TRY(logs, list_marked_logs(disk_, directory_, journal));
    // The other logs may be in use by now.
    if (unrestored_) std::erase_if(logs, [this](const MarkedLog& log) { return !unrestored_->contains(log.token); });
    MOLDAU_TRY(summary, restore_logs(disk_, directory_, journal, logs));
    unrestored_ = std::move(summary.unrestored);
    if (!unrestored_->empty()) return {};
    log::info("{}: all records that waited for free disk space are restored from the journal", directory_);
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
