#pragma once
// The bytes and file names of the journal (docs/internals/formats/journal.md).

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/bytes.h>
#include <moldau/base/ids.h>
#include <moldau/base/result.h>

namespace moldau::storage {

/// A random number that ties journal entries to one log. They count while the log's directory has its marker file.
enum class JournalToken : std::uint64_t { none = 0 };

inline constexpr std::array<std::string_view, 2> journal_file_names{".moldau-journal-0", ".moldau-journal-1"};

/// The name ends in `.deleted`, so that every broker that opens the log removes the file, Apache Kafka too.
std::string journal_marker_name(JournalToken token);
/// Returns JournalToken::none for any other file name.
JournalToken token_of_marker(std::string_view file_name);

/// A copy of bytes of a segment's log file.
struct JournalEntry {
    static constexpr std::size_t header_bytes = 24;

    JournalToken token = JournalToken::none;
    Offset segment_base = no_offset;
    std::uint32_t position = 0;
    ByteView bytes;

    /// Writes the header that precedes `bytes`. Requires: header_bytes at `to`.
    void encode_header(std::uint8_t* to) const;
};

/// Identifies a group: the entries that one sync makes durable.
struct JournalGroupId {
    std::uint64_t generation = 0;  ///< rises by one whenever the journal changes to its other file
    std::uint64_t sequence = 0;    ///< rises by one with each group
};

inline constexpr std::size_t journal_file_header_bytes = 28;
inline constexpr std::size_t journal_group_header_bytes = 24;

std::array<std::uint8_t, journal_file_header_bytes> encode_journal_file_header(JournalGroupId first_group);
std::array<std::uint8_t, journal_group_header_bytes> encode_journal_group_header(JournalGroupId id,
                                                                                 std::span<const ByteView> entries);

class JournalBytes;

struct JournalRange {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
};

struct JournalContent {
    JournalGroupId first_group;
    std::uint64_t next_sequence = 0;
    std::uint64_t end_position = 0;    ///< of the last whole group
    std::vector<JournalRange> intact;  ///< each holds whole groups
};

/// Finds the groups up to a torn last one; nullopt for a file whose header was never synced.
/// Errors: corrupt, with the position, if a synced part is damaged; unsupported for a later version.
Result<std::optional<JournalContent>> parse_journal(JournalBytes& file);

/// Calls `take` for each entry of the intact groups, until it fails. An entry's bytes are valid during the call.
Result<> for_each_entry(JournalBytes& file, const JournalContent& content,
                        const std::function<Result<>(const JournalEntry&)>& take);

}  // namespace moldau::storage
