#include "records/field.h"

#include <gtest/gtest.h>

namespace moldau::console {
namespace {

std::string written(std::string_view bytes, Decoder decoder, std::size_t max_bytes = 100) {
    Json json;
    Field(bytes_of(bytes), decoder).write(json, max_bytes);
    return json.take();
}

TEST(Field, UnprintableBytesAreHex) {
    EXPECT_EQ(written("a\tö", Decoder::automatic), R"({"bytes":4,"format":"text","text":"a\tö"})");
    EXPECT_EQ(written("a\x01", Decoder::automatic), R"({"bytes":2,"format":"hex","text":"61 01"})");
    EXPECT_EQ(written("\xff", Decoder::text), R"({"bytes":1,"format":"hex","text":"ff","error":"it is not UTF-8"})");
}

TEST(Field, LongTextIsCutBetweenCharacters) {
    EXPECT_EQ(written("aöö", Decoder::automatic, 4), R"({"bytes":5,"format":"text","text":"aö","is_cut":true})");
}

TEST(Field, NumbersAreExact) {
    EXPECT_TRUE(written(*parse_hex("7f ff ff ff ffffffFF"), Decoder::integer).contains(R"("9223372036854775807")"));
    EXPECT_TRUE(written(*parse_hex("3fc00000"), Decoder::real).contains(R"("1.5")"));
    EXPECT_TRUE(written("abc", Decoder::integer).contains("no such number has 3 bytes"));
}

TEST(Field, HexNeedsPairsOfDigits) {
    for (const char* text : {"a", "0g", "-1", "0x"}) EXPECT_FALSE(parse_hex(text)) << text;
}

}  // namespace
}  // namespace moldau::console
