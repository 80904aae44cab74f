#include "journal_files.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <moldau/storage/journal_replay.h>

#include "journal_salvage.h"

namespace moldau::storage {
namespace {

constexpr std::string_view kept_journal_prefix = ".moldau-journal-kept-";

void add_damage(ScannedJournal& journal, JournalFile& file, std::string_view what,
                const std::vector<JournalRange>& parts) {
    if (!file.is_current) return;
    if (journal.damage.empty()) journal.damage = fmt::format("{}: {}", file.path, what);
    file.damaged_parts.insert(file.damaged_parts.end(), parts.begin(), parts.end());
}

/// Returns nullopt for a file without intact groups.
Result<std::optional<JournalContent>> parse_or_salvage(ScannedJournal& journal, JournalFile& file) {
    auto content = parse_journal(file.bytes);
    if (content) return content;
    const bool is_corrupt = content.error().code == Errc::corrupt;
    if (!is_corrupt && !has_checksum_of_this_version(file.bytes))
        return std::unexpected(std::move(content).error().within(file.path));
    auto salvaged = salvage_journal(file.bytes);
    add_damage(journal, file, is_corrupt ? content.error().message : "the header is damaged",
               salvaged ? salvaged->damaged_parts : std::vector<JournalRange>());
    if (salvaged) return std::move(salvaged->content);
    journal.has_illegible_file = journal.has_illegible_file || file.is_current;
    return std::nullopt;
}

}  // namespace

Result<std::vector<std::string>> list_kept_journal_files(runtime::Disk& disk, const std::string& directory) {
    MOLDAU_TRY(entries, disk.list(directory));
    std::vector<std::string> names;
    for (runtime::DirectoryEntry& entry : entries)
        if (entry.name.starts_with(kept_journal_prefix)) names.push_back(std::move(entry.name));
    return names;
}

Result<ScannedJournal> scan_journal(runtime::Disk& disk, const std::string& directory, bool with_current) {
    MOLDAU_TRY(names, list_kept_journal_files(disk, directory));
    if (with_current)
        for (const std::string_view name : journal_file_names) names.emplace_back(name);
    ScannedJournal journal;
    std::vector<JournalFile>& files = journal.files;
    for (const std::string& name : names) {
        const std::string path = runtime::join_path(directory, name);
        auto handle = disk.open(path, runtime::OpenMode::read);
        if (!handle && handle.error().code == Errc::not_found) continue;
        if (!handle) return std::unexpected(std::move(handle).error());
        MOLDAU_TRY(size, (*handle)->size());
        JournalFile file{path, !name.starts_with(kept_journal_prefix), JournalBytes(*std::move(handle), size)};
        MOLDAU_TRY(content, parse_or_salvage(journal, file));
        MOLDAU_CHECK(file.bytes.status());
        if (!content) continue;
        file.content = *std::move(content);
        files.push_back(std::move(file));
    }
    std::ranges::sort(files, {}, [](const JournalFile& each) { return each.content.first_group.generation; });
    for (std::size_t i = 1; i < files.size(); ++i) {
        JournalFile& older = files[i - 1];
        const JournalGroupId next = files[i].content.first_group;
        if (next.generation == older.content.first_group.generation + 1 && older.content.next_sequence < next.sequence)
            add_damage(journal, older, fmt::format("the entries at byte {} are damaged", older.content.end_position),
                       {{older.content.end_position, older.bytes.size()}});
    }
    return journal;
}

Result<> keep_journal(runtime::Disk& disk, const std::string& directory) {
    MOLDAU_TRY(taken, list_kept_journal_files(disk, directory));
    std::size_t number = 0;
    for (const std::string_view name : journal_file_names) {
        std::string kept;
        while (kept.empty() || std::ranges::count(taken, kept) > 0)
            kept = fmt::format("{}{}", kept_journal_prefix, number++);
        Result<> renamed = disk.rename(runtime::join_path(directory, name), runtime::join_path(directory, kept));
        if (!renamed && renamed.error().code != Errc::not_found) return renamed;
    }
    return {};
}

Result<> remove_journal(runtime::Disk& disk, const std::string& directory) {
    for (const std::string_view name : journal_file_names) {
        Result<> removed = disk.remove(runtime::join_path(directory, name));
        if (!removed && removed.error().code != Errc::not_found) return removed;
    }
    return {};
}

}  // namespace moldau::storage
