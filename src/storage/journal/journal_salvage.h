#pragma once
// Finds the intact groups of a journal file that parse_journal() has rejected.

#include <optional>
#include <vector>

#include <moldau/storage/journal_format.h>

namespace moldau::storage {

struct SalvagedJournal {
    JournalContent content;
    std::vector<JournalRange> damaged_parts;  ///< between the intact groups; none if only the header is damaged
};

/// Returns true if the header is intact except for its magic or version, which no later release writes.
bool has_checksum_of_this_version(JournalBytes& file);

/// Returns nullopt if no group is intact. Requires: the file is at least as long as a header.
std::optional<SalvagedJournal> salvage_journal(JournalBytes& file);

}  // namespace moldau::storage
