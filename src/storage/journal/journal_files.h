#pragma once
// Finds the intact and the damaged parts of the journal files of a log directory. Waits for the device.

#include <string>
#include <vector>

#include <moldau/runtime/disk.h>
#include <moldau/storage/journal_bytes.h>
#include <moldau/storage/journal_format.h>

namespace moldau::storage {

struct JournalFile {
    std::string path;
    bool is_current;
    JournalBytes bytes;
    JournalContent content{};
    std::vector<JournalRange> damaged_parts{};
};

struct ScannedJournal {
    std::vector<JournalFile> files;   ///< by generation
    std::string damage;               ///< names the first damaged file and the position; empty without damage
    bool has_illegible_file = false;  ///< no group of it is intact, so it may have held the newest entries
};

/// Returns the names of the files that keep_journal() has left.
Result<std::vector<std::string>> list_kept_journal_files(runtime::Disk& disk, const std::string& directory);

/// Scans the kept files, and with `with_current` those of the last process. Damage is reported only for the latter,
/// because the start that kept a file has handled its damage. Errors: unsupported; io.
Result<ScannedJournal> scan_journal(runtime::Disk& disk, const std::string& directory, bool with_current);

}  // namespace moldau::storage
