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

TEST(Utf8, PrefixKeepsCharactersWhole) {
    EXPECT_EQ(utf8_prefix("a€b", 3), "a");
    EXPECT_EQ(utf8_prefix("a€b", 4), "a€");
    EXPECT_EQ(utf8_prefix("a€b", 9), "a€b");
    EXPECT_EQ(utf8_prefix("€", 2), "");
}

}  // namespace
}  // namespace moldau
