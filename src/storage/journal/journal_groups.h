#pragma once
// Parses single groups of a journal file.

#include <cstdint>
#include <optional>

#include <moldau/storage/journal_bytes.h>
#include <moldau/storage/journal_format.h>

namespace moldau::storage {

struct JournalGroup {
    std::uint64_t sequence;
    ByteView entries;  ///< valid until the file is read again
    std::uint64_t end_position;
};

/// Returns the group of that generation at `position`, if its checksum is right.
std::optional<JournalGroup> parse_group(JournalBytes& file, std::uint64_t position, std::uint64_t generation);

bool has_whole_entries(const JournalGroup& group);

}  // namespace moldau::storage
