#include <gtest/gtest.h>

#include <moldau/client/record_filter.h>

namespace moldau::client {
namespace {

constexpr std::string_view order_json =
    R"({"id":9223372036854775807,"total":10.1,"price":"12.50","city":"Köln","tags":["a",{"b c":true}],"note":null})";

bool selects(FilterKind kind, std::string_view text, std::optional<std::string_view> value = order_json) {
    const std::string_view header = "\x0csource\x06web";
    const auto filter = parse_filter(kind, text);
    EXPECT_TRUE(filter) << text << ": " << filter.error().message;
    return filter && (*filter)->matches({"order-17", value, {bytes_of(header), 1}});
}

TEST(RecordFilter, TextIsLiteralAndIgnoresCase) {
    for (const char* text : {"KÖLN", "Order-1", "WEB", "source", R"(["a")"})
        EXPECT_TRUE(selects(FilterKind::text, text)) << text;
    EXPECT_FALSE(selects(FilterKind::text, "K.ln"));
    EXPECT_TRUE(selects(FilterKind::text, "needle", std::string_view("\xff\0\xfeNeedle", 9)));
}

TEST(RecordFilter, TextIsFoundInEscapedJson) {
    const std::string_view escaped = R"({"n":"M\u00fcller \u20AC \ud83d\ude00"})";
    EXPECT_TRUE(selects(FilterKind::text, "müller € 😀", escaped));
    EXPECT_FALSE(selects(FilterKind::text, "möller", escaped));
}

TEST(RecordFilter, RegexMatchesEachPartAlone) {
    EXPECT_TRUE(selects(FilterKind::regex, R"(^order-\d+$)"));
    EXPECT_FALSE(selects(FilterKind::regex, "^Order"));
}

TEST(RecordFilter, FieldsCompareNumbersAndTexts) {
    for (const char* text : {"value.id = 9223372036854775807", "value.id>9223372036854775806", "value.total == 10.1",
                             "value.price > 9", "value.city = Köln", "value.city = 'Köln'", "value.city ~ ^K",
                             "value.tags[0] != b", R"(value.tags[1]["b c"] = true)", "value.note = null",
                             R"(value.price < "9")", "key = order-17 and header.source = web and value.total <= 11"})
        EXPECT_TRUE(selects(FilterKind::fields, text)) << text;
    for (const char* text :
         {"value.id = 9223372036854775806", "value.absent != 1", "value.city > 1", "value.tags[2] = a", "key.id = 1",
          "header.other = web", "value.total > 1 and key = x", "value = null"})
        EXPECT_FALSE(selects(FilterKind::fields, text)) << text;
    EXPECT_TRUE(selects(FilterKind::fields, "value = null", std::nullopt));
    EXPECT_FALSE(selects(FilterKind::fields, "value.a = 1", std::string(100'000, '[')));
}

TEST(RecordFilter, WildcardMatchesAnyElementMemberOrHeader) {
    for (const char* text : {"value.tags[*] = a", R"(value.tags[*]["b c"] = true)", "value.* = Köln",
                             "value.*.*.* = true", "value.tags[*] != a", "header.* = web"})
        EXPECT_TRUE(selects(FilterKind::fields, text)) << text;
    for (const char* text : {"value.tags[*] = b", "value.city[*] = Köln", R"(value["*"] = Köln)", "header.* = app"})
        EXPECT_FALSE(selects(FilterKind::fields, text)) << text;
}

TEST(RecordFilter, SyntaxOfOtherLanguagesIsRejected) {
    for (const char* text :
         {"value.a[-1] = 1", "value.a[] = 1", "value.a[0:2] = 1", "value.a[0,1] = 1", "value.a[?(@.b)] = 1",
          "value.a[last] = 1", "value..a = 1", "value.** = 1", "value.a* = 1", "value.a.length() = 1",
          "value.a|length = 1", "header.x-* = 1", "value.a=~b", "value.a<>1"})
        EXPECT_FALSE(parse_filter(FilterKind::fields, text)) << text;
}

TEST(RecordFilter, MistakesNameTheirPlace) {
    const auto mistake = [](FilterKind kind, std::string_view text) {
        return parse_filter(kind, text).error().message;
    };
    EXPECT_TRUE(mistake(FilterKind::fields, "total > 1").contains("at 'total > 1': expected key, value"));
    EXPECT_TRUE(mistake(FilterKind::fields, "value.a = b c").contains("at 'c'"));
    EXPECT_TRUE(mistake(FilterKind::fields, "value.a = \"b").contains("closing quote"));
    EXPECT_TRUE(mistake(FilterKind::fields, "value.a").contains("at its end"));
    EXPECT_TRUE(mistake(FilterKind::regex, "(a").contains("missing )"));
}

}  // namespace
}  // namespace moldau::client
