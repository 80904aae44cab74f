#include "schemas.h"

namespace moldau::schema {
namespace {

using namespace std::string_literals;

std::string record_with(std::string_view fields) {
    return fmt::format(R"({{"type":"record","name":"R","fields":[{}]}})", fields);
}

SchemaPtr avro(std::string_view text) {
    return parsed(Format::avro, text);
}

TEST(Avro, SpellingsShareOneText) {
    const std::string text =
        R"({"type":"record","name":"R","namespace":"a","fields":[{"name":"x","type":["null","R"],"default":null},)"
        R"({"name":"y","type":"double","default":0.10}]})";
    EXPECT_EQ(avro(R"({ "name": "a.R", "type": "record", // a comment
                       "fields": [{"default": null, "name": "x", "type": [{"type": "null"}, "a.R"]},
                                  {"name": "y", "type": "double", "default": 0.10, "order": "ascending"}]})")
                  ->text(),
              text);
    EXPECT_EQ(avro(text)->name(), "a.R");
}

TEST(Avro, OnlyNormalizationSortsAttributes) {
    const SchemaPtr schema = avro(R"({"z":1,"type":"int","a":{"y":1,"b":2}})");
    EXPECT_EQ(schema->text(), R"({"type":"int","z":1,"a":{"y":1,"b":2}})");
    EXPECT_EQ(schema->normalized_text(), R"({"type":"int","a":{"b":2,"y":1},"z":1})");
}

TEST(Avro, InvalidSchemaNamesTheMistake) {
    const std::pair<std::string, std::string_view> cases[] = {
        {"{\n\"type\" \"int\"}", "line 2, column 8"},
        {record_with(R"({"name":"a","type":"strin"})"), "field 'a': the type 'strin' is not defined"},
        {record_with(R"({"name":"a","type":"int"},{"name":"a","type":"int"})"), "two fields"},
        {record_with(R"({"name":"a-b","type":"int"})"), "no valid name"},
        {record_with(R"({"name":"a","type":{"type":"fixed","name":"R","size":1}})"), "defined twice"},
        {R"(["int","int"])", "contains int twice"},
        {R"({"type":"enum","name":"E","symbols":["A"],"default":"B"})", "the default B is no symbol"},
        {R"({"type":"fixed","name":"F","size":-1})", "needs a \"size\""},
        {repeated("[", 100'000), "limit of 256 levels"}};
    for (const auto& [text, mistake] : cases) EXPECT_TRUE(has(error_of(parse(Format::avro, text)), mistake));
}

TEST(Avro, StoredSchemaWithInvalidNameIsReadableAndCanEvolve) {
    const SchemaPtr stored =
        parse(Format::avro, record_with(R"({"name":"a-b","type":"int"})"), {}, Origin::registry).value();
    EXPECT_EQ(decoded(*stored, "\2"), R"({"a-b":1})");
    EXPECT_TRUE(can_read(*avro(record_with(R"({"name":"a_b","aliases":["a-b"],"type":"int"})")), *stored).empty());
}

TEST(Avro, ReferencedTypeStaysAName) {
    const SchemaPtr money = avro(R"({"type":"record","name":"m.Money","fields":[{"name":"cents","type":"long"}]})");
    const std::string text = record_with(R"({"name":"price","type":"m.Money"})");
    const SchemaPtr order = parsed(Format::avro, text, {{"m.Money", money}});
    EXPECT_EQ(order->text(), text);
    EXPECT_EQ(decoded(*order, "\6"), R"({"price":{"cents":3}})");
}

TEST(Avro, IdentityIgnoresReferencesOrderAndSpellingOfNumbers) {
    const std::string money = R"({"type":"record","name":"Money","namespace":"m","fields":[]})";
    const auto order = [](std::string_view first_type) {
        return record_with(fmt::format(R"({{"name":"a","type":{}}},{{"name":"b","type":"m.Money"}})", first_type));
    };
    const SchemaPtr referring = parsed(Format::avro, order(R"("m.Money")"), {{"m.Money", avro(money)}});
    EXPECT_EQ(referring->resolved_text().value(), order(money));
    EXPECT_EQ(referring->identity().value(), avro(order(money))->identity());

    const auto identity = [](std::string_view more) {
        return avro(record_with(fmt::format(R"({{"name":"a","type":"double",{}}})", more)))->identity().value();
    };
    EXPECT_EQ(identity(R"("x":1,"y":{"p":1,"q":2})"), identity(R"("y":{"q":2,"p":1},"x":1)"));
    EXPECT_EQ(identity(R"("default":1e10)"), identity(R"("default":1.0E10)"));
    EXPECT_EQ(identity(R"("default":0)"), identity(R"("default":0.00)"));
    EXPECT_NE(identity(R"("default":0)"), identity(R"("default":0.01)"));
    EXPECT_NE(identity(R"("x":9007199254740993)"), identity(R"("x":9007199254740992)"));
    EXPECT_NE(identity(R"("doc":"a")"), identity(R"("doc":"b")"));
}

TEST(Avro, ResolvedTextNeedsOneDefinitionOfEachName) {
    const auto holder = [](std::string_view name, int size) {
        return avro(fmt::format(R"({{"type":"record","name":"{}","fields":[)"
                                R"({{"name":"f","type":{{"type":"fixed","name":"F","size":{}}}}}]}})",
                                name, size));
    };
    const auto both = [&](int size) {
        return parsed(Format::avro, R"(["A","B"])", {{"A", holder("A", 1)}, {"B", holder("B", size)}});
    };
    EXPECT_EQ(avro(both(1)->resolved_text().value())->identity(), both(1)->identity());
    EXPECT_TRUE(has(error_of(both(2)->resolved_text()), "define 'F' in two ways"));
    EXPECT_FALSE(both(2)->identity());
}

TEST(Avro, LongChainOfReferencedTypesIsNotResolved) {
    std::string chain = R"([{"type":"fixed","name":"T0","size":1})";
    for (int i = 1; i <= 10'000; ++i)
        chain += fmt::format(R"(,{{"type":"record","name":"T{}","fields":[{{"name":"a","type":"T{}"}}]}})", i, i - 1);
    const SchemaPtr last = parsed(Format::avro, R"("T10000")", {{"T10000", avro(chain + "]")}});
    EXPECT_TRUE(has(error_of(last->resolved_text()), "limit of 256 levels"));
}

TEST(Avro, DefaultMustFitItsType) {
    struct Case {
        std::string_view type;
        std::string_view valid;
        std::string_view invalid;
    };
    constexpr Case cases[] = {
        {R"("string")", R"("")", "null"},
        {R"("null")", "null", R"("null")"},
        {R"("boolean")", "false", R"("false")"},
        {R"("int")", "-2147483648", "2147483648"},
        {R"("long")", "2147483648", "1.5"},
        {R"("double")", R"("NaN")", R"("")"},
        {R"({"type":"bytes","logicalType":"decimal","precision":4})", R"("\u0000")", "0"},
        {R"({"type":"enum","name":"E","symbols":["A"]})", R"("A")", R"("B")"},
        {R"({"type":"array","items":"int"})", "[1]", "[1,null]"},
        {R"({"type":"map","values":"int"})", R"({"a":1})", "[]"},
        {R"(["string","null"])", "null", "1"},
        {R"({"type":"record","name":"P","fields":[{"name":"x","type":"int"},{"name":"y","type":"int","default":0}]})",
         R"({"x":1})", R"({"y":1})"}};
    for (const Case& each : cases) {
        const auto mistakes = [&](std::string_view value) {
            return avro(record_with(fmt::format(R"({{"name":"a","type":{},"default":{}}})", each.type, value)))
                ->invalid_defaults();
        };
        EXPECT_TRUE(mistakes(each.valid).empty()) << each.type;
        ASSERT_EQ(mistakes(each.invalid).size(), 1U) << each.type;
        EXPECT_TRUE(has(mistakes(each.invalid)[0], "field 'a' of 'R'"));
    }
}

TEST(Avro, ResolutionNamesFieldAndRemedy) {
    expect_verdicts(
        Format::avro, record_with,
        {{"", R"({"name":"a","type":"int","default":0})"},
         {R"({"name":"a","type":"int"})", ""},
         {R"({"name":"a","type":"int"})", R"({"name":"b","aliases":["a"],"type":["null","double"]})"},
         {R"({"name":"a","type":["null","R"]})", R"({"name":"a","type":["R","null"]})"},
         {"", R"({"name":"a","type":"int"})",
          R"(field 'a': the old schema lacks it, and it has no default in the new schema; give it a "default")"},
         {R"({"name":"a","type":"long"})", R"({"name":"a","type":"int"})", "cannot read as int"},
         {R"({"name":"a","type":["null","int"]})", R"({"name":"a","type":["int"]})", "allows null"},
         {R"({"name":"a","type":{"type":"enum","name":"E","symbols":["A","B"]}})",
          R"({"name":"a","type":["null",{"type":"enum","name":"E","symbols":["A"]}]})", "lacks the symbol B"}});
    EXPECT_TRUE(
        has(problems(Format::avro, record_with(R"({"name":"a","type":"int"})"), record_with(""), Direction::forward),
            "the new schema lacks it, and it has no default in the old schema; keep it"));
}

TEST(Avro, LongChainOfTypesEndsAtTheLimit) {
    std::string types = R"({"type":"fixed","name":"T0","size":1})";
    for (int i = 1; i < 1'000; ++i)
        types += fmt::format(R"(,{{"type":"record","name":"T{}","fields":[{{"name":"a","type":"T{}"}}]}})", i, i - 1);
    const SchemaPtr chain = avro("[" + types + "]");
    const SchemaPtr last = parsed(Format::avro, "\"T999\"", {{"T999", chain}});
    EXPECT_TRUE(has(can_read(*last, *last).at(0), "limit of 600 levels"));
}

TEST(Avro, LogicalTypesAreReadable) {
    const std::tuple<std::string_view, std::string, std::string_view> cases[] = {
        {R"("int","logicalType":"date")", "\1", R"("1969-12-31")"},
        {R"("int","logicalType":"time-millis")", "\xD2\x0F", R"("00:00:01.001")"},
        {R"("int","logicalType":"time-millis")", "\1", "-1"},
        {R"("long","logicalType":"timestamp-micros")", "\1", R"("1969-12-31T23:59:59.999999Z")"},
        {R"("long","logicalType":"local-timestamp-millis")", "\0"s, R"("1970-01-01T00:00:00")"},
        {R"("fixed","name":"F","size":2,"logicalType":"decimal","precision":4,"scale":3)", "\xFF\xFB", "-0.005"},
        {R"("fixed","name":"F","size":16,"logicalType":"uuid")", repeated("\x1F", 16),
         R"("1f1f1f1f-1f1f-1f1f-1f1f-1f1f1f1f1f1f")"},
        {R"("bytes")", "raw", R"("cmF3")"}};
    for (const auto& [type, data, json] : cases) {
        const SchemaPtr schema = avro(fmt::format(R"({{"type":{}}})", type));
        EXPECT_EQ(decoded(*schema, data), json);
        EXPECT_EQ(schema->encode(1, json, "").value_or(""), id_prefix(1) + data) << json;
    }
}

TEST(Avro, TimestampsAreReadInCommonSpellings) {
    const SchemaPtr schema = avro(R"({"type":"long","logicalType":"timestamp-millis"})");
    for (const char* json :
         {R"("2026-01-31 10:20+01:00")", R"("2026-01-31T10:50:00+0130")", R"("2026-01-31 07:20:00-02")"})
        EXPECT_EQ(round_trip(*schema, json), R"("2026-01-31T09:20:00Z")");
    for (const char* json : {R"("2026-01-31T10:20:30")", R"("2026-01-31T10:20:30.123456Z")", R"("2026-01-31T10:20+1")"})
        EXPECT_TRUE(has(round_trip(*schema, json), "with a time zone and at most 3 digits"));
}

TEST(Avro, CommonMistakesInTypesGetTheirRemedy) {
    const auto error = [](std::string_view field) { return error_of(parse(Format::avro, record_with(field))); };
    EXPECT_TRUE(has(error(R"({"name":"a","type":"integer"})"), "use null, boolean, int"));
    EXPECT_TRUE(has(error(R"({"name":"a","type":"array","items":"int"})"), R"("type": {"type": "array")"));
}

TEST(Avro, UnionNamesItsBranchOnlyIfAmbiguous) {
    EXPECT_EQ(round_trip(*avro(R"(["null","int"])"), R"({"int":5})"), "5");
    EXPECT_EQ(round_trip(*avro(R"(["null","int","long"])"), "5"), R"({"int":5})");
    EXPECT_EQ(round_trip(*avro(R"(["null","int","long"])"), R"({"long":5})"), R"({"long":5})");
}

TEST(Avro, EncodingUsesDefaultsAndNamesTheField) {
    const SchemaPtr schema =
        avro(record_with(R"({"name":"count","type":"long"},{"name":"raw","type":"bytes","default":"\u00ff"},)"
                         R"({"name":"prices","default":null,"type":["null",{"type":"array","items":)"
                         R"({"type":"bytes","logicalType":"decimal","precision":30,"scale":2}}]})"));
    EXPECT_EQ(round_trip(*schema, R"({"count":9223372036854775807,"prices":[12345678901234567890.1,"-1e2"]})"),
              R"({"count":9223372036854775807,"raw":"/w==","prices":[12345678901234567890.10,-100.00]})");
    EXPECT_EQ(round_trip(*schema, "{}"), "field 'count': it is missing, and has no default");
    EXPECT_EQ(round_trip(*schema, R"({"cont":1})"), "field 'cont': R has no such field; did you mean 'count'?");
    EXPECT_TRUE(has(round_trip(*schema, R"({"count":1.5})"), "field 'count': expected a long"));
    EXPECT_TRUE(has(round_trip(*schema, R"({"count":1,"prices":[1,0.001]})"), "field 'prices[1]': expected a decimal"));
}

TEST(Avro, BrokenAndEndlessRecordsAreRejected) {
    EXPECT_TRUE(has(decoded(*avro("\"int\""), "\0\0\7"s), "2 bytes follow"));
    EXPECT_TRUE(has(decoded(*avro(record_with(R"({"name":"a","type":"string"})")), "\6a"), "field 'a': the data ends"));
    const std::string two_to_the_60 = repeated("\x80", 8) + "\x20";
    EXPECT_TRUE(has(decoded(*avro(R"({"type":"array","items":"null"})"), two_to_the_60), "limit of 33554432 bytes"));
    const SchemaPtr endless = avro(record_with(R"({"name":"a","type":"R","default":{}})"));
    EXPECT_TRUE(has(decoded(*endless, ""), "limit of 256 levels"));
    EXPECT_TRUE(has(round_trip(*endless, "{}"), "limit of 256 levels"));
}

}  // namespace
}  // namespace moldau::schema
