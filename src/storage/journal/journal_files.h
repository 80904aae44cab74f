#pragma once
// Loads the journal files of a log directory into memory, also damaged ones. Waits for the device.

#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include <moldau/runtime/disk.h>
#include <moldau/storage/journal_format.h>

namespace moldau::storage {

/// Adjacent entries of one segment.
struct JournalRun {
    Offset segment_base;
    std::uint64_t position;
    std::uint64_t size_bytes = 0;
    std::vector<ByteView> parts{};
};

/// Owns the bytes that the runs and the damaged parts point to.
struct LoadedJournal {
    std::vector<Bytes> files;
    std::unordered_map<JournalToken, std::vector<JournalRun>> runs;
    std::string damage;  ///< names the first damaged file and the position; empty without damage
    std::vector<ByteView> damaged_parts;
    bool has_illegible_file = false;  ///< no group of it is intact, so it may have held the newest entries
};

/// Returns the names of the files that keep_journal() has left.
Result<std::vector<std::string>> list_kept_journal_files(runtime::Disk& disk, const std::string& directory);

/// Loads the kept files, and with `with_current` those of the last process. Damage is reported only for the latter,
/// because the start that kept a file has handled its damage. Errors: unsupported; io.
Result<LoadedJournal> load_journal(runtime::Disk& disk, const std::string& directory, bool with_current);

}  // namespace moldau::storage
