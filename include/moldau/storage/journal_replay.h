#pragma once
// Reads the journal that a crash has left, and restores its bytes in the segments. All of it waits for the device.
// Damage and a full disk concern only the logs that may lack records (docs/internals/formats/journal.md).

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <moldau/runtime/disk.h>
#include <moldau/storage/journal_format.h>

namespace moldau::storage {

/// In the directory of a log whose records may have been lost with a damaged journal. Such a log is not opened.
inline constexpr std::string_view incomplete_file_name = "moldau.incomplete";

struct JournalSummary {
    std::size_t partitions = 0;           ///< that have entries which still count
    std::uint64_t bytes = 0;              ///< of these entries
    std::uint64_t missing_bytes = 0;      ///< of the entries that differ from their segments, as after a power cut
    std::string damage{};                 ///< with file and position; empty without damage
    std::size_t incomplete = 0;           ///< logs that may lack records because of the damage
    std::set<JournalToken> unrestored{};  ///< the logs for whose entries the disk has no room
};

/// Compares the journal of a log directory with the segments, and changes nothing. Errors: unsupported; io.
Result<JournalSummary> inspect_journal(runtime::Disk& disk, const std::string& directory);

/// Marks the incomplete logs, writes the intact entries into their segments and syncs these.
/// Errors: as inspect_journal(); no_space if a log cannot be marked. Requires: no partition of the directory is open.
Result<JournalSummary> replay_journal(runtime::Disk& disk, const std::string& directory);

/// Removes the files of the last process's journal. The caller syncs the directory.
Result<> remove_journal(runtime::Disk& disk, const std::string& directory);

/// Renames them instead, for a KeptJournal. The caller syncs the directory.
Result<> keep_journal(runtime::Disk& disk, const std::string& directory);

/// The journal files that starts have kept because the disk was full. Owned by whoever opens the logs of the directory.
/// No other call may run beside replay().
class KeptJournal {
 public:
    KeptJournal(runtime::Disk& disk, std::string directory) : disk_(disk), directory_(std::move(directory)) {}

    /// Returns whether replay() should precede the opening of logs. Does not wait.
    bool is_replay_due(bool has_room) const { return !unrestored_ || (has_room && !unrestored_->empty()); }

    /// Restores the logs for which there is room, and removes the files after the last one.
    Result<> replay();

    /// Fails if the log in `partition_directory` must not be opened yet, because that would end its entries.
    Result<> check_restored(const std::string& partition_directory) const;

 private:
    Result<> restore_and_remove();

    runtime::Disk& disk_;
    std::string directory_;
    std::optional<std::set<JournalToken>> unrestored_;  ///< unknown until a replay has succeeded
    Error failure_{Errc::io, "the journal is not replayed yet"};
};

}  // namespace moldau::storage
