#include <algorithm>
#include <functional>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include <moldau/storage/journal_format.h>
#include <moldau/storage/journal_replay.h>
#include <moldau/storage/log_names.h>

namespace moldau::storage {
namespace {

/// Segments whose writes are under way together, before the first of them is synced.
constexpr std::size_t segments_synced_together = 64;
constexpr std::uint64_t compared_at_once_bytes = 64 << 10;

/// Adjacent entries of one segment.
struct JournalRun {
    Offset segment_base;
    std::uint64_t position;
    std::uint64_t size_bytes = 0;
    std::vector<ByteView> parts{};
};

/// Owns the bytes that the runs point to.
struct LoadedJournal {
    std::vector<Bytes> files;
    std::unordered_map<JournalToken, std::vector<JournalRun>> runs;

    void add(const JournalEntry& entry) {
        std::vector<JournalRun>& of_log = runs[entry.token];
        if (of_log.empty() || of_log.back().segment_base != entry.segment_base ||
            of_log.back().position + of_log.back().size_bytes != entry.position)
            of_log.push_back({entry.segment_base, entry.position});
        of_log.back().parts.push_back(entry.bytes);
        of_log.back().size_bytes += entry.bytes.size();
    }
};

std::unexpected<Error> journal_damage(const std::string& path, const Error& error) {
    if (error.code != Errc::corrupt) return std::unexpected(Error(error).within(path));
    return fail(Errc::corrupt,
                fmt::format("{}: {}, so acknowledged records may be lost. To go on without them, move the "
                            ".moldau-journal-* files away; after a power cut also replication-offset-checkpoint. In a "
                            "cluster, also run 'moldau storage declare-restored'",
                            path, error.message));
}

Result<LoadedJournal> load_journal(runtime::Disk& disk, const std::string& directory) {
    LoadedJournal journal;
    std::vector<std::pair<JournalContent, std::string>> contents;
    for (const std::string_view name : journal_file_names) {
        std::string path = runtime::join_path(directory, name);
        auto bytes = runtime::read_whole(disk, path);
        if (!bytes && bytes.error().code == Errc::not_found) continue;
        if (!bytes) return std::unexpected(std::move(bytes).error());
        auto content = parse_journal(journal.files.emplace_back(*std::move(bytes)));
        if (!content) return journal_damage(path, content.error());
        if (auto& parsed = *content) contents.emplace_back(*std::move(parsed), std::move(path));
    }
    std::ranges::sort(contents, {}, [](const auto& each) { return each.first.first_group.generation; });
    if (contents.size() == 2) {
        const auto& [older, path] = contents.front();
        if (older.next_sequence < contents.back().first.first_group.sequence)
            return journal_damage(
                path, {Errc::corrupt, fmt::format("the group at position {} is damaged", older.end_position)});
    }
    for (const auto& [content, path] : contents)
        for (const JournalEntry& entry : content.entries) journal.add(entry);
    return journal;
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

using RunVisitor =
    std::function<Result<>(const std::shared_ptr<runtime::File>& segment, const JournalRun& run, bool is_present)>;

Result<> visit_runs(runtime::Disk& disk, const std::string& partition, const std::vector<JournalRun>& runs,
                    runtime::OpenMode mode, const RunVisitor& visit, JournalSummary& summary) {
    std::shared_ptr<runtime::File> segment;
    Offset open_base = no_offset;
    for (const JournalRun& run : runs) {
        if (run.segment_base != open_base) {
            auto file = disk.open(runtime::join_path(partition, offset_file_name(run.segment_base, suffix::log)), mode);
            // A truncation has removed the segment, and the crash came before it replaced the marker.
            if (!file && file.error().code == Errc::not_found) continue;
            if (!file) return std::unexpected(std::move(file).error());
            segment = *std::move(file);
            open_base = run.segment_base;
        }
        MOLDAU_TRY(is_present, has_run(*segment, run));
        summary.bytes += run.size_bytes;
        if (!is_present) summary.missing_bytes += run.size_bytes;
        MOLDAU_CHECK(visit(segment, run, is_present));
    }
    ++summary.partitions;
    return {};
}

/// Visits the runs whose token has a marker in some partition's directory.
Result<JournalSummary> visit_journal(runtime::Disk& disk, const std::string& directory, runtime::OpenMode mode,
                                     const RunVisitor& visit) {
    JournalSummary summary;
    MOLDAU_TRY(journal, load_journal(disk, directory));
    if (journal.runs.empty()) return summary;
    MOLDAU_TRY(partitions, disk.list(directory));
    for (const runtime::DirectoryEntry& partition : partitions) {
        const auto name = parse_partition_directory(partition.name);
        if (!partition.is_directory || !name || name->kind == PartitionDirectoryKind::removed) continue;
        const std::string path = runtime::join_path(directory, partition.name);
        MOLDAU_TRY(files, disk.list(path));
        for (const runtime::DirectoryEntry& file : files) {
            const auto runs = journal.runs.find(token_of_marker(file.name));
            if (runs != journal.runs.end()) MOLDAU_CHECK(visit_runs(disk, path, runs->second, mode, visit, summary));
        }
    }
    return summary;
}

}  // namespace

Result<JournalSummary> inspect_journal(runtime::Disk& disk, const std::string& directory) {
    return visit_journal(disk, directory, runtime::OpenMode::read,
                         [](const auto&, const JournalRun&, bool) { return Result<>(); });
}

Result<JournalSummary> replay_journal(runtime::Disk& disk, const std::string& directory) {
    std::vector<std::shared_ptr<runtime::File>> unsynced;
    const auto sync_all = [&unsynced]() -> Result<> {
        for (const auto& segment : std::exchange(unsynced, {})) MOLDAU_CHECK(segment->sync());
        return {};
    };
    const auto restore = [&](const std::shared_ptr<runtime::File>& segment, const JournalRun& run,
                             bool is_present) -> Result<> {
        MOLDAU_TRY(size, segment->size());
        // All bytes before a run were durable when it was written, so a truncation has removed them since.
        if (run.position > size) return {};
        // Bytes that are present are written too, because the page cache keeps those whose write-back has failed.
        Result<> written = segment->write_at(run.parts, run.position);
        if (!written && !(is_present && written.error().code == Errc::no_space)) return written;
        segment->write_back(run.position, run.size_bytes);
        if (!unsynced.empty() && unsynced.back() == segment) return {};
        if (unsynced.size() == segments_synced_together) MOLDAU_CHECK(sync_all());
        unsynced.push_back(segment);
        return {};
    };
    MOLDAU_TRY(summary, visit_journal(disk, directory, runtime::OpenMode::read_write, restore));
    MOLDAU_CHECK(sync_all());
    return summary;
}

Result<> remove_journal(runtime::Disk& disk, const std::string& directory) {
    for (const std::string_view name : journal_file_names) {
        Result<> removed = disk.remove(runtime::join_path(directory, name));
        if (!removed && removed.error().code != Errc::not_found) return removed;
    }
    return {};
}

}  // namespace moldau::storage
