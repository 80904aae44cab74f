#include "rows.h"

namespace moldau::schema {
namespace {

TEST(JsonRows, PropertiesKeepTheirOrder) {
    const Table table(Format::json, R"({"type":["object","null"],"required":["z"],"properties":{
        "z":{"type":"integer"},"y":{"type":["number","null"]},"x":{"enum":["a","b"]},"w":{"type":"boolean"},
        "v":{"type":"array","items":{"type":"string"}}}})");
    EXPECT_EQ(table.columns(), "z long, y double, x string, w boolean, v list<element string>");
    EXPECT_EQ(table.row(R"({"v":["é",null],"w":true,"x":"c","y":2,"z":1e3})"), "1000 2 'c' 1 ['é' null]");
    EXPECT_EQ(table.row("null"), "null null null null null");
    EXPECT_EQ(table.row(R"({"other":1})"), "null null null null null (inexact)");
    EXPECT_EQ(table.row(R"({"v":["a",1]})"), "field 'v[1]': expected a string, found 1");
    EXPECT_EQ(table.row(R"({"w":"true"})"), R"(field 'w': expected true or false, found "true")");
    for (const char* number : {"1.5", "9223372036854775808", R"("1")"})
        EXPECT_TRUE(has(table.row(fmt::format(R"({{"z":{}}})", number)), "expected an integer of 64 bits"));
    for (const char* text : {"{", R"({"x":"\ud800"})", R"({"x":"\udc00"})", "{\"x\":\"\xFF\"}"})
        EXPECT_TRUE(has(table.row(text), "this is not JSON")) << text;
}

TEST(JsonRows, CombinedSchemasHaveOneTypeOrAreText) {
    for (const auto& [schema, columns] : std::initializer_list<std::pair<const char*, const char*>>{
             {R"({"oneOf":[{"type":"null"},{"type":"string","format":"date"}]})", "value date"},
             {R"({"anyOf":[{"type":"integer"},{"type":"number"}]})", "value double"},
             {R"({"anyOf":[{"type":"string","format":"date"},{"const":"never"}]})", "value string"},
             {R"({"allOf":[{"type":"number"},{"type":"integer"}]})", "value long"},
             {R"({"properties":{"b":{"type":"integer"},"a":{"minimum":1}},"$ref":"#/$defs/base",
                  "$defs":{"base":{"properties":{"a":{"type":"number"}}}}})",
              "a double, b long"},
             {R"({"type":"object","additionalProperties":{"type":"integer"}})", "value map<key string, value long>"},
             {R"({"type":"array"})", "value list<element string>"},
             {R"({"type":"array","items":[{"type":"integer"}]})", "value string"},
             {R"({"type":["integer","boolean"]})", "value string"},
             {R"({"type":"object","additionalProperties":true})", "value string"},
             {R"({"oneOf":[{"type":"object","properties":{"a":{}}},{"type":"object","properties":{"b":{}}}]})",
              "value string"},
             {R"({"$ref":"#"})", "value string"},
             {R"({"type":"array","items":{"$ref":"#"}})", "value list<element string>"},
             {"true", "value string"}})
        EXPECT_EQ(Table(Format::json, schema).columns(), columns) << schema;
}

TEST(JsonRows, SharedBaseIsNoRecursion) {
    const Table table(Format::json, R"({"$ref":"#/$defs/base","properties":{
        "child":{"$ref":"#/$defs/base"},"self":{"anyOf":[{"type":"null"},{"$ref":"#"}]}},
        "$defs":{"base":{"type":"object","properties":{"id":{"type":"integer"}}}}})");
    EXPECT_EQ(table.columns(), "id long, child struct<id long>, self string");
    EXPECT_EQ(table.row(R"({"child":{"id":2},"self":{ "id": 3.00, "x": [] }})"), R"(null [2] '{"id":3.00,"x":[]}')");
}

TEST(JsonRows, NumberWithLostDigitsIsInexact) {
    const Table table(Format::json, R"({"type":"number"})");
    EXPECT_EQ(table.row("0.1"), "0.1");
    EXPECT_EQ(table.row("-0.30000000000000004000"), "-0.30000000000000004");
    EXPECT_EQ(table.row("0.0"), "0");
    EXPECT_EQ(table.row("9007199254740993"), "9007199254740992 (inexact)");
    EXPECT_EQ(table.row("7e-324"), "5e-324 (inexact)");
    EXPECT_TRUE(has(table.row("1e999"), "range of a double"));
}

TEST(JsonRows, TimeInAnotherFormIsNull) {
    const Table times(Format::json, R"({"type":"string","format":"date-time"})");
    EXPECT_EQ(times.columns(), "value timestamptz");
    EXPECT_EQ(times.row(R"("1970-01-01T01:00:01.5+01:00")"), "1500000");
    EXPECT_EQ(times.row(R"("1970-01-01T00:00:00.0000019Z")"), "1 (inexact)");
    EXPECT_EQ(times.row(R"("1970-01-01T00:00:02")"), "2000000 (inexact)");
    EXPECT_EQ(times.row(R"("soon")"), "null (inexact)");
    EXPECT_EQ(Table(Format::json, R"({"type":"string","format":"date"})").row(R"("1969-12-31")"), "-1");
}

TEST(JsonRows, ExponentialAndEndlessSchemasAreUnsupported) {
    const auto chain = [](int length, std::string_view link) {
        std::string definitions;
        for (int i = 0; i < length; ++i)
            definitions += fmt::format(R"("d{}":{},)", i, fmt::format(fmt::runtime(link), i + 1));
        return Table(Format::json, fmt::format(R"({{"$ref":"#/$defs/d0","$defs":{{{}"d{}":{{"type":"integer"}}}}}})",
                                               definitions, length));
    };
    EXPECT_TRUE(
        has(chain(60, R"({{"properties":{{"a":{{"$ref":"#/$defs/d{0}"}},"b":{{"$ref":"#/$defs/d{0}"}}}}}})").columns(),
            "limit of 1000 columns"));
    EXPECT_EQ(chain(60, R"({{"anyOf":[{{"$ref":"#/$defs/d{0}"}},{{"$ref":"#/$defs/d{0}"}}]}})").columns(),
              "value long");
    EXPECT_TRUE(chain(1'000, R"({{"$ref":"#/$defs/d{0}"}})").is_unsupported());
}

}  // namespace
}  // namespace moldau::schema
