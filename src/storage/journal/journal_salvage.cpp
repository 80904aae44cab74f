#include "journal_salvage.h"

#include <algorithm>

#include <moldau/base/assert.h>

#include "journal_groups.h"

namespace moldau::storage {
namespace {

/// Of the magic and the version, which precede the generation.
constexpr std::size_t journal_magic_bytes = 8;

/// Adjacent groups of one generation.
struct FoundGroups {
    std::uint64_t generation;
    std::uint64_t first_sequence;
    std::uint64_t last_sequence;
    JournalRange range;
    bool is_malformed;
};

JournalGroupId load_group_id(ByteView bytes) {
    return {load_big_endian<std::uint64_t>(bytes.data()), load_big_endian<std::uint64_t>(&bytes[8])};
}

/// Spares most positions a checksum: generations begin with the bits 01, and sequences count from 0. Records full of
/// numbers often pass that, but the generations of one file are also close to each other.
bool is_plausible(JournalGroupId id, std::optional<std::uint64_t> known_generation) {
    const std::uint64_t known = known_generation.value_or(id.generation);
    const std::uint64_t distance = std::max(known, id.generation) - std::min(known, id.generation);
    return id.generation >> 62 == 1 && id.sequence >> 40 == 0 && distance >> 32 == 0;
}

/// Returns the intact groups of all generations, in the order of the file.
std::vector<FoundGroups> find_groups(JournalBytes& file, std::optional<std::uint64_t> known_generation) {
    std::vector<FoundGroups> found;
    for (std::uint64_t position = journal_file_header_bytes; position + journal_group_header_bytes <= file.size();) {
        const JournalGroupId id = load_group_id(file.from(position, journal_group_header_bytes));
        const auto group =
            is_plausible(id, known_generation) ? parse_group(file, position, id.generation) : std::nullopt;
        if (!group) {
            ++position;
            continue;
        }
        known_generation = id.generation;
        const bool is_malformed = !has_whole_entries(*group);
        if (found.empty() || found.back().generation != id.generation || found.back().range.end != position ||
            found.back().is_malformed != is_malformed)
            found.push_back({id.generation, id.sequence, id.sequence, {position, position}, is_malformed});
        found.back().last_sequence = id.sequence;
        found.back().range.end = position = group->end_position;
    }
    return found;
}

ByteView header_after_magic(JournalBytes& file) {
    MOLDAU_ASSERT(file.size() >= journal_file_header_bytes);
    return file.from(0, journal_file_header_bytes).first(journal_file_header_bytes).subspan(journal_magic_bytes);
}

}  // namespace

bool has_checksum_of_this_version(JournalBytes& file) {
    const ByteView stored = header_after_magic(file);
    const auto expected = encode_journal_file_header(load_group_id(stored));
    return std::ranges::equal(ByteView(expected).subspan(journal_magic_bytes), stored);
}

std::optional<SalvagedJournal> salvage_journal(JournalBytes& file) {
    std::optional<std::uint64_t> in_header;
    if (has_checksum_of_this_version(file)) in_header = load_group_id(header_after_magic(file)).generation;
    std::vector<FoundGroups> groups = find_groups(file, in_header);
    if (groups.empty()) return std::nullopt;
    // Reused space still holds groups of earlier generations.
    const std::uint64_t generation =
        in_header.value_or(std::ranges::max(groups, {}, &FoundGroups::generation).generation);
    std::erase_if(groups, [generation](const FoundGroups& each) { return each.generation != generation; });
    if (groups.empty()) return std::nullopt;

    SalvagedJournal salvaged{{{generation, groups.front().first_sequence}, 0, journal_file_header_bytes, {}}, {}};
    JournalContent& content = salvaged.content;
    for (const FoundGroups& each : groups) {
        if (each.range.begin > content.end_position)
            salvaged.damaged_parts.push_back({content.end_position, each.range.begin});
        if (each.is_malformed) salvaged.damaged_parts.push_back(each.range);
        content.intact.push_back(each.range);
        content.end_position = each.range.end;
        content.next_sequence = each.last_sequence + 1;
    }
    return salvaged;
}

}  // namespace moldau::storage
