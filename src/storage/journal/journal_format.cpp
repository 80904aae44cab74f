#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include <moldau/base/crc32c.h>
#include <moldau/storage/journal_format.h>
#include <moldau/storage/log_names.h>

#include "journal_groups.h"

namespace moldau::storage {
namespace {

constexpr std::string_view marker_prefix = "moldau-journal-";
constexpr std::size_t token_digits = 16;
constexpr std::string_view journal_magic = "MOLDAUJ";
constexpr std::uint8_t journal_version = 1;
constexpr std::size_t journal_crc_bytes = 4;

/// Removes the first entry from `bytes`; nullopt if no whole one is left.
std::optional<JournalEntry> take_entry(ByteView& bytes) {
    if (bytes.size() < JournalEntry::header_bytes) return std::nullopt;
    const auto size = load_big_endian<std::uint32_t>(bytes.data() + 20);
    if (size > bytes.size() - JournalEntry::header_bytes) return std::nullopt;
    const JournalEntry entry{.token = JournalToken{load_big_endian<std::uint64_t>(bytes.data())},
                             .segment_base = Offset(load_big_endian<std::int64_t>(bytes.data() + 8)),
                             .position = load_big_endian<std::uint32_t>(bytes.data() + 16),
                             .bytes = bytes.subspan(JournalEntry::header_bytes, size)};
    bytes = bytes.subspan(JournalEntry::header_bytes + size);
    return entry;
}

/// A group is written only after the one before it is synced, so a later group proves that `broken` was whole once.
bool has_group_after(JournalBytes& file, std::uint64_t position, JournalGroupId broken) {
    std::array<std::uint8_t, sizeof broken.generation> pattern{};
    store_big_endian(pattern.data(), broken.generation);
    for (; position + pattern.size() <= file.size(); ++position) {
        const std::string_view text = text_of(file.from(position, pattern.size()));
        position += std::min(text.find(text_of(pattern)), text.size() - pattern.size());
        const auto group = parse_group(file, position, broken.generation);
        if (group && group->sequence > broken.sequence) return true;
    }
    return false;
}

bool is_all_zeros(JournalBytes& file) {
    for (std::uint64_t position = 0; position < file.size();) {
        const ByteView bytes = file.from(position, 1);
        if (std::ranges::any_of(bytes, [](auto byte) { return byte != 0; })) return false;
        position += bytes.size();
    }
    return true;
}

}  // namespace

std::optional<JournalGroup> parse_group(JournalBytes& file, std::uint64_t position, std::uint64_t generation) {
    ByteView bytes = file.from(position, journal_group_header_bytes);
    if (bytes.size() < journal_group_header_bytes || load_big_endian<std::uint64_t>(bytes.data()) != generation)
        return std::nullopt;
    const std::size_t size = journal_group_header_bytes + load_big_endian<std::uint32_t>(bytes.data() + 16);
    if (size > file.size() - position) return std::nullopt;
    bytes = file.from(position, size).first(size);
    const ByteView entries = bytes.subspan(journal_group_header_bytes);
    const std::uint32_t crc = crc32c(entries, crc32c(bytes.first(journal_group_header_bytes - journal_crc_bytes)));
    if (crc != load_big_endian<std::uint32_t>(bytes.data() + 20)) return std::nullopt;
    return JournalGroup{load_big_endian<std::uint64_t>(bytes.data() + 8), entries, position + size};
}

bool has_whole_entries(const JournalGroup& group) {
    ByteView rest = group.entries;
    while (take_entry(rest)) {
    }
    return rest.empty();
}

std::string journal_marker_name(JournalToken token) {
    return fmt::format("{}{:016x}{}", marker_prefix, std::to_underlying(token), suffix::deleted);
}

JournalToken token_of_marker(std::string_view file_name) {
    if (!file_name.starts_with(marker_prefix) || file_name.size() < marker_prefix.size() + token_digits)
        return JournalToken::none;
    const std::string_view digits = file_name.substr(marker_prefix.size(), token_digits);
    std::uint64_t value = 0;
    std::from_chars(digits.begin(), digits.end(), value, 16);
    return journal_marker_name(JournalToken{value}) == file_name ? JournalToken{value} : JournalToken::none;
}

void JournalEntry::encode_header(std::uint8_t* to) const {
    store_big_endian(to, std::to_underlying(token));
    store_big_endian(to + 8, segment_base.value());
    store_big_endian(to + 16, position);
    store_big_endian(to + 20, static_cast<std::uint32_t>(bytes.size()));
}

std::array<std::uint8_t, journal_file_header_bytes> encode_journal_file_header(JournalGroupId first_group) {
    std::array<std::uint8_t, journal_file_header_bytes> header{};
    std::ranges::copy(journal_magic, header.begin());
    header[journal_magic.size()] = journal_version;
    store_big_endian(&header[8], first_group.generation);
    store_big_endian(&header[16], first_group.sequence);
    store_big_endian(&header[24], crc32c(ByteView(header).first(header.size() - journal_crc_bytes)));
    return header;
}

std::array<std::uint8_t, journal_group_header_bytes> encode_journal_group_header(JournalGroupId id,
                                                                                 std::span<const ByteView> entries) {
    std::array<std::uint8_t, journal_group_header_bytes> header{};
    std::size_t size = 0;
    for (const ByteView part : entries) size += part.size();
    store_big_endian(header.data(), id.generation);
    store_big_endian(&header[8], id.sequence);
    store_big_endian(&header[16], static_cast<std::uint32_t>(size));
    std::uint32_t crc = crc32c(ByteView(header).first(header.size() - journal_crc_bytes));
    for (const ByteView part : entries) crc = crc32c(part, crc);
    store_big_endian(&header[20], crc);
    return header;
}

Result<std::optional<JournalContent>> parse_journal(JournalBytes& file) {
    if (file.size() < journal_file_header_bytes || is_all_zeros(file)) return std::nullopt;
    const ByteView header = file.from(0, journal_file_header_bytes).first(journal_file_header_bytes);
    const std::uint8_t version = header[journal_magic.size()];
    if (text_of(header).starts_with(journal_magic) && version > journal_version)
        return fail(Errc::unsupported, fmt::format("the journal has version {}, which a later release wrote", version));
    const JournalGroupId first{load_big_endian<std::uint64_t>(&header[8]), load_big_endian<std::uint64_t>(&header[16])};
    if (!std::ranges::equal(encode_journal_file_header(first), header))
        return fail(Errc::corrupt, "the header is damaged");

    JournalContent content{first, first.sequence, journal_file_header_bytes, {}};
    while (const auto group = parse_group(file, content.end_position, first.generation)) {
        if (group->sequence != content.next_sequence) break;
        if (!has_whole_entries(*group))
            return fail(Errc::corrupt, fmt::format("the entries at byte {} are malformed, so the journal is damaged",
                                                   content.end_position));
        content.end_position = group->end_position;
        ++content.next_sequence;
    }
    if (has_group_after(file, content.end_position, {first.generation, content.next_sequence}))
        return fail(Errc::corrupt, fmt::format("the entries at byte {} are damaged", content.end_position));
    content.intact.push_back({journal_file_header_bytes, content.end_position});
    return content;
}

Result<> for_each_entry(JournalBytes& file, const JournalContent& content,
                        const std::function<Result<>(const JournalEntry&)>& take) {
    for (auto [position, end] : content.intact) {
        while (position < end) {
            auto group = parse_group(file, position, content.first_group.generation);
            MOLDAU_CHECK(file.status());
            if (!group) return fail(Errc::io, "the journal has changed while it was read; is the node running?");
            while (const auto entry = take_entry(group->entries)) MOLDAU_CHECK(take(*entry));
            position = group->end_position;
        }
    }
    return {};
}

}  // namespace moldau::storage
