#include <gtest/gtest.h>

#include <moldau/base/properties.h>

namespace moldau {
namespace {

using namespace std::string_view_literals;

const Properties expected{{"log.dirs", "/data"}, {"node.id", "1"}};

std::string utf16(std::string_view text, bool is_little) {
    std::string bytes;
    for (const char each : text) {
        if (!is_little) bytes += '\0';
        bytes += each;
        if (is_little) bytes += '\0';
    }
    return bytes;
}

TEST(Properties, FilesOfWindowsReadAsCleanOnes) {
    constexpr std::string_view clean = "node.id=1\nlog.dirs=/data\n";
    const std::string variants[] = {
        std::string(clean),
        "\xEF\xBB\xBF" + std::string(clean),
        "node.id=1\r\nlog.dirs=/data\r\n",
        "node.id=1\rlog.dirs=/data",
        "\n\n  node.id\t=\t1\n\f\nlog.dirs : /data",
        "\xFF\xFE" + utf16(clean, true),
        "\xFE\xFF" + utf16(clean, false),
    };
    for (const std::string& each : variants) {
        const auto parsed = parse_properties(each);
        ASSERT_TRUE(parsed) << parsed.error().message;
        EXPECT_EQ(*parsed, expected);
    }
}

TEST(Properties, BytesBeyondAsciiAreLatin1UnlessTheCallerSaysUtf8) {
    EXPECT_EQ(parse_properties("a=\xE9")->at("a"), "é");
    EXPECT_EQ(parse_properties("a=é")->at("a"), "Ã©");
    EXPECT_EQ(parse_properties("a=é😀", Charset::utf_8)->at("a"), "é😀");
    EXPECT_EQ(parse_properties("a=\\u00e9\\uD83D\\uDE00\\uD83D")->at("a"), "é😀?");
}

TEST(Properties, FilesOfClientsMayBeUtf8OrLatin1) {
    for (const char* bytes : {"a=é", "a=\xE9", "a=\\u00E9"}) EXPECT_EQ(parse_client_properties(bytes)->at("a"), "é");
}

TEST(Properties, WhatIsNoTextIsRefusedByName) {
    const auto refusal = [](std::string_view bytes, Charset charset = Charset::latin_1) {
        const auto parsed = parse_properties(bytes, charset);
        return parsed ? "" : parsed.error().message;
    };
    EXPECT_TRUE(refusal("\xFF\xFE\0\0a\0\0\0"sv).contains("UTF-32"));
    EXPECT_TRUE(refusal("\xFF\xFE"
                        "a\0="sv)
                    .contains("ends inside a character"));
    for (const bool is_little : {true, false})
        EXPECT_TRUE(refusal(utf16("#\na=1\n", is_little)).contains("UTF-16 without a byte order mark"));
    EXPECT_TRUE(refusal("a=1\nb=\0\0"sv).contains("line 2 has a zero byte"));
    EXPECT_TRUE(refusal("a=\xE9", Charset::utf_8).contains("line 1: the text is not UTF-8"));
    EXPECT_TRUE(refusal("a=\xC0\x80", Charset::utf_8).contains("not UTF-8"));
}

}  // namespace
}  // namespace moldau
