#include "journal_salvage.h"

#include <algorithm>

#include <moldau/base/assert.h>

#include "journal_groups.h"

namespace moldau::storage {
namespace {

/// Of the magic and the version, which precede the generation.
constexpr std::size_t journal_magic_bytes = 8;

struct FoundGroup {
    std::uint64_t generation;
    std::size_t position;
    JournalGroup group;

    std::size_t end() const { return position + journal_group_header_bytes + group.entries.size(); }
};

JournalGroupId load_group_id(ByteView bytes) {
    return {load_big_endian<std::uint64_t>(bytes.data()), load_big_endian<std::uint64_t>(&bytes[8])};
}

/// Spares most positions a checksum: generations begin with the bits 01, and sequences count from 0.
bool is_plausible(JournalGroupId id) {
    return id.generation >> 62 == 1 && id.sequence >> 40 == 0;
}

/// Returns the intact groups of all generations, in the order of the file.
std::vector<FoundGroup> find_groups(ByteView file) {
    std::vector<FoundGroup> found;
    for (std::size_t position = journal_file_header_bytes; position + journal_group_header_bytes <= file.size();) {
        const JournalGroupId id = load_group_id(file.subspan(position));
        const auto group = is_plausible(id) ? parse_group(file.subspan(position), id.generation) : std::nullopt;
        if (group) found.push_back({id.generation, position, *group});
        position = group ? found.back().end() : position + 1;
    }
    return found;
}

}  // namespace

bool has_checksum_of_this_version(ByteView file) {
    MOLDAU_ASSERT(file.size() >= journal_file_header_bytes);
    const auto expected = encode_journal_file_header(load_group_id(file.subspan(journal_magic_bytes)));
    return std::ranges::equal(ByteView(expected).subspan(journal_magic_bytes),
                              file.first(journal_file_header_bytes).subspan(journal_magic_bytes));
}

std::optional<SalvagedJournal> salvage_journal(ByteView file) {
    std::vector<FoundGroup> groups = find_groups(file);
    if (groups.empty()) return std::nullopt;
    // Reused space still holds groups of earlier generations.
    const std::uint64_t generation = has_checksum_of_this_version(file)
                                         ? load_group_id(file.subspan(journal_magic_bytes)).generation
                                         : std::ranges::max(groups, {}, &FoundGroup::generation).generation;
    std::erase_if(groups, [generation](const FoundGroup& each) { return each.generation != generation; });
    if (groups.empty()) return std::nullopt;

    SalvagedJournal salvaged{{{generation, groups.front().group.sequence}, 0, journal_file_header_bytes, {}}, {}};
    JournalContent& content = salvaged.content;
    for (const FoundGroup& each : groups) {
        if (each.position > content.end_position)
            salvaged.damaged_parts.push_back(file.first(each.position).subspan(content.end_position));
        if (!parse_entries(each.group.entries, content.entries)) salvaged.damaged_parts.push_back(each.group.entries);
        content.end_position = each.end();
        content.next_sequence = each.group.sequence + 1;
    }
    return salvaged;
}

}  // namespace moldau::storage
