#include <gtest/gtest.h>

#include <moldau/storage/journal_bytes.h>
#include <moldau/storage/journal_format.h>

#include "log_fixture.h"

namespace moldau::storage {
namespace {

constexpr std::uint64_t test_generation = 0x4142434445464748;

Bytes journal_of(std::uint64_t generation, std::initializer_list<std::string_view> groups) {
    JournalGroupId id{generation, 7};
    const auto file_header = encode_journal_file_header(id);
    Bytes file(file_header.begin(), file_header.end());
    for (const std::string_view text : groups) {
        Bytes entry(JournalEntry::header_bytes);
        JournalEntry{JournalToken{0x11}, Offset(0x22), 0x33, bytes_of(text)}.encode_header(entry.data());
        entry.insert(entry.end(), text.begin(), text.end());
        const auto header = encode_journal_group_header(id, std::array<ByteView, 1>{entry});
        file.insert(file.end(), header.begin(), header.end());
        file.insert(file.end(), entry.begin(), entry.end());
        ++id.sequence;
    }
    return file;
}

/// Returns the entries' bytes separated by blanks, or the error.
std::string entries_of(JournalBytes file) {
    const auto content = parse_journal(file);
    if (!content) return content.error().message;
    std::string text;
    EXPECT_TRUE(for_each_entry(file, content->value_or(JournalContent{}), [&](const JournalEntry& entry) {
        text += fmt::format("{} ", text_of(entry.bytes));
        return Result<>();
    }));
    return text;
}

/// Also checks that no size of the window changes the result.
std::string parsed_text(ByteView file) {
    std::string text = entries_of(JournalBytes(file));
    runtime::MemoryDisk disk;
    EXPECT_TRUE(disk.create_directories("/data") && runtime::overwrite(disk, "/data/journal", file));
    for (std::size_t window = 1; window < 70; ++window)
        EXPECT_EQ(entries_of({disk.open("/data/journal", runtime::OpenMode::read).value(), file.size(), window}), text);
    return text;
}

TEST(JournalFormatTest, VersionOneHasTheDocumentedBytes) {
    std::string hex;
    for (const std::uint8_t byte : journal_of(test_generation, {"ab"})) hex += fmt::format("{:02x}", byte);
    EXPECT_EQ(hex,
              "4d4f4c4441554a01"
              "4142434445464748"
              "0000000000000007"
              "a7b65c33"
              "4142434445464748"
              "0000000000000007"
              "0000001a"
              "3d39356b"
              "0000000000000011"
              "0000000000000022"
              "00000033"
              "00000002"
              "6162");
}

TEST(JournalFormatTest, EveryTornLastGroupIsDropped) {
    const Bytes whole = journal_of(test_generation, {"one", "two"});
    EXPECT_EQ(parsed_text(whole), "one two ");
    for (std::size_t at = journal_of(test_generation, {"one"}).size(); at < whole.size(); ++at) {
        EXPECT_EQ(parsed_text(ByteView(whole).first(at)), "one ") << at;
        Bytes changed = whole;
        changed[at] ^= 1;
        EXPECT_EQ(parsed_text(changed), "one ") << at;
    }
}

TEST(JournalFormatTest, EveryDamageBeforeTheLastGroupIsReported) {
    const Bytes whole = journal_of(test_generation, {"one", "two"});
    for (std::size_t at = 0; at < journal_of(test_generation, {"one"}).size(); ++at) {
        Bytes changed = whole;
        changed[at] ^= 1;
        EXPECT_EQ(parsed_text(changed),
                  at < journal_file_header_bytes ? "the header is damaged" : "the entries at byte 28 are damaged");
    }
}

TEST(JournalFormatTest, GroupsOfAnEarlierGenerationAreIgnored) {
    Bytes file = journal_of(test_generation - 2, {"old", "old", "old"});
    std::ranges::copy(journal_of(test_generation, {"new"}), file.begin());
    EXPECT_EQ(parsed_text(file), "new ");
}

TEST(JournalFormatTest, FileWithoutSyncedHeaderIsEmpty) {
    EXPECT_EQ(parsed_text({}), "");
    EXPECT_EQ(parsed_text(Bytes(4096)), "");
}

TEST(JournalFormatTest, LaterVersionIsRejected) {
    Bytes file = journal_of(test_generation, {});
    file[7] = 2;
    EXPECT_EQ(parsed_text(file), "the journal has version 2, which a later release wrote");
}

TEST(JournalFormatTest, OnlyMarkersHaveTokens) {
    EXPECT_EQ(journal_marker_name(JournalToken{0xab}), "moldau-journal-00000000000000ab.deleted");
    EXPECT_EQ(token_of_marker("moldau-journal-00000000000000ab.deleted"), JournalToken{0xab});
    for (const char* name : {"moldau-journal-ab", "moldau-journal-00000000000000ab", "0.log.deleted", ""})
        EXPECT_EQ(token_of_marker(name), JournalToken::none) << name;
}

}  // namespace
}  // namespace moldau::storage
