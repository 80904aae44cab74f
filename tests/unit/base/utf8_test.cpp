#include <gtest/gtest.h>

#include <moldau/base/utf8.h>

namespace moldau {
namespace {

TEST(Utf8, TellsTextFromOtherBytes) {
    for (const char* good : {"", "abc", "ž", "€", "\xf0\x9f\x98\x80"}) EXPECT_TRUE(is_utf8(good)) << good;
    // A stray continuation, overlong forms, a surrogate, beyond Unicode, cut off.
    for (const char* bad : {"\x80", "\xc0\x80", "\xe0\x80\x80", "\xed\xa0\x80", "\xf4\x90\x80\x80", "\xe2\x82", "\xff"})
        EXPECT_FALSE(is_utf8(bad));
}

TEST(Utf8, FindsAnInvalidByteAtEachPosition) {
    for (std::size_t at = 0; at < 25; ++at) {
        EXPECT_TRUE(is_utf8(std::string(25, 'a').replace(at, 1, "€"))) << at;
        EXPECT_FALSE(is_utf8(std::string(25, 'a').replace(at, 1, "\xE2"))) << at;
    }
}

TEST(Utf8, ConversionReplacesOnlyTheInvalidUnits) {
    EXPECT_TRUE(to_utf16("é😀") == u"é😀");
    EXPECT_TRUE(to_utf16("\xE2\x82z\xFF") == u"\uFFFD\uFFFDz\uFFFD");
    EXPECT_EQ(to_utf8(u"é😀"), "é😀");
    EXPECT_EQ(to_utf8(u"\xD83Dz\xDE00"), "?z?");
    EXPECT_EQ(with_unicode_escapes("aé😀"), "a\\u00e9\\ud83d\\ude00");
    EXPECT_EQ(to_latin_1(from_latin_1("a\xFF")), "a\xFF");
    EXPECT_FALSE(to_latin_1("€"));
}

TEST(Utf8, PrefixKeepsCharactersWhole) {
    EXPECT_EQ(utf8_prefix("a€b", 3), "a");
    EXPECT_EQ(utf8_prefix("a€b", 4), "a€");
    EXPECT_EQ(utf8_prefix("a€b", 9), "a€b");
    EXPECT_EQ(utf8_prefix("€", 2), "");
}

}  // namespace
}  // namespace moldau
