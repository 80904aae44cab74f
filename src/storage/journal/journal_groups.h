#pragma once
// Parses single groups of a journal file. Pure.

#include <cstdint>
#include <optional>
#include <vector>

#include <moldau/storage/journal_format.h>

namespace moldau::storage {

struct JournalGroup {
    std::uint64_t sequence;
    ByteView entries;
};

/// Returns the group of that generation at the start of `bytes`, if its checksum is right.
std::optional<JournalGroup> parse_group(ByteView bytes, std::uint64_t generation);

/// Appends the entries of a group. Returns false if they are malformed.
bool parse_entries(ByteView bytes, std::vector<JournalEntry>& entries);

}  // namespace moldau::storage
