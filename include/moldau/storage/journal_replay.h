#pragma once
// Reads the journal that a crash has left, and restores its bytes in the segments. All of it waits for the device.

#include <cstdint>
#include <string>

#include <moldau/runtime/disk.h>

namespace moldau::storage {

struct JournalSummary {
    std::size_t partitions = 0;       ///< that have entries which still count
    std::uint64_t bytes = 0;          ///< of these entries
    std::uint64_t missing_bytes = 0;  ///< of the entries that differ from their segments, as after a power cut
};

/// Compares the journal of a log directory with the segments, and changes nothing.
/// Errors: corrupt, with file, position and remedy; unsupported; io.
Result<JournalSummary> inspect_journal(runtime::Disk& disk, const std::string& directory);

/// Writes the entries into their segments and syncs these. Errors: as inspect_journal(); no_space.
/// Requires: no partition of the directory is open.
Result<JournalSummary> replay_journal(runtime::Disk& disk, const std::string& directory);

/// Removes the journal's files. The caller syncs the directory.
Result<> remove_journal(runtime::Disk& disk, const std::string& directory);

}  // namespace moldau::storage
