#include <random>

#include "schemas.h"

namespace moldau::schema {
namespace {

std::string in_braces(std::string_view keywords) {
    return fmt::format("{{{}}}", keywords);
}

/// Returns a schema of random keywords. Each @ is a schema again.
std::string random_schema(std::mt19937& random, int depth) {
    constexpr std::string_view keywords[] = {R"("type":"object")",
                                             R"("type":["array","string"])",
                                             R"("type":"integer")",
                                             R"("enum":[1,"a",null])",
                                             R"("const":"a")",
                                             R"("minimum":1)",
                                             R"("maxLength":3)",
                                             R"("pattern":"^a")",
                                             R"("required":["a"])",
                                             R"("uniqueItems":true)",
                                             R"("additionalProperties":false)",
                                             R"("additionalProperties":@)",
                                             R"("properties":{"a":@,"b":@})",
                                             R"("patternProperties":{"^a":@})",
                                             R"("patternProperties":{"^(?!a).":@})",
                                             R"("propertyNames":@)",
                                             R"("dependentSchemas":{"a":@})",
                                             R"("items":@)",
                                             R"("prefixItems":[@])",
                                             R"("contains":@)",
                                             R"("allOf":[@,@])",
                                             R"("allOf":[@,@,@])",
                                             R"("anyOf":[@,@])",
                                             R"("oneOf":[@,@])",
                                             R"("not":@)",
                                             R"("if":@,"then":@,"else":@)"};
    std::vector<std::string> members;
    for (std::size_t count = random() % 4; count > 0; --count) {
        const std::string_view keyword = keywords[random() % std::size(keywords)];
        if (depth == 0 && keyword.contains('@')) continue;
        std::string& member = members.emplace_back();
        for (const char c : keyword) member += c == '@' ? random_schema(random, depth - 1) : std::string(1, c);
    }
    return fmt::format("{{{}}}", fmt::join(members, ","));
}

TEST(JsonSchema, RandomSchemaReadsItsOwnData) {
    std::mt19937 random(1);
    for (int i = 0; i < 3000; ++i) {
        const std::string text = random_schema(random, 1 + i % 3);
        ASSERT_EQ(problems(Format::json, text, text), "") << text;
    }
}

TEST(JsonSchema, EachPartOfAllOfCanGiveTheGuarantee) {
    constexpr std::string_view both = R"("allOf":[{"contains":{"const":1}},{"contains":{"const":2}}])";
    constexpr std::string_view patterns = R"("allOf":[{"additionalProperties":false},{"patternProperties":{"^a":{}}}])";
    expect_verdicts(
        Format::json, in_braces,
        {{both, both},
         {both, R"("contains":{"const":1})"},
         {both, R"("contains":{"const":2})"},
         {patterns, patterns},
         {R"("contains":{"const":1})", both, R"(has "contains")"},
         {R"("allOf":[{"contains":{"type":"integer","minimum":1}},{"contains":{"type":"integer","maximum":1}}])",
          R"("contains":{"minimum":1,"maximum":1})", R"(has "contains")"}});
}

TEST(JsonSchema, LenientPolicyLetsObjectsGainAndLoseProperties) {
    const auto is_compatible = [](std::string_view writer, std::string_view reader, Policy policy) {
        return can_read(*parsed(Format::json, in_braces(reader)), *parsed(Format::json, in_braces(writer)),
                        Direction::backward, policy)
            .empty();
    };
    constexpr std::string_view open = R"("properties":{"a":{"type":"string"}})";
    constexpr std::string_view closed = R"("properties":{"a":{"type":"string"}},"additionalProperties":false)";
    const Change lenient_only[] = {{R"("type":"object")", open},
                                   {R"("additionalProperties":true)", open},
                                   {open, closed},
                                   {closed, R"("additionalProperties":false)"},
                                   {R"("type":"object")", R"("additionalProperties":{"type":"string"})"}};
    for (const Change& change : lenient_only) {
        EXPECT_FALSE(is_compatible(change.writer, change.reader, Policy::strict)) << change.reader;
        EXPECT_TRUE(is_compatible(change.writer, change.reader, Policy::lenient)) << change.reader;
    }
    const Change never[] = {
        {open, R"("properties":{"a":{"type":"integer"}})"},
        {R"("properties":{"a":{}})", open},
        {R"("type":"object")", R"("properties":{"a":{"type":"string"}},"required":["a"])"},
        {R"("additionalProperties":{"type":"integer"})", open},
        {R"("additionalProperties":{"type":"integer"})", R"("additionalProperties":{"type":"string"})"}};
    for (const Change& change : never)
        EXPECT_FALSE(is_compatible(change.writer, change.reader, Policy::lenient)) << change.reader;
}

TEST(JsonSchema, SkippedCheckRejectsNoValidDocument) {
    struct Case {
        std::string_view keywords;
        std::string_view valid;
        std::string_view invalid;  ///< whatever the skipped check says
    };
    constexpr Case cases[] = {
        {R"("patternProperties":{"^(?!x).":{"type":"string"}},"additionalProperties":false)", R"({"a":""})",
         R"({"a":1})"},
        {R"("oneOf":[{"type":"string","format":"ipv4"},{"type":"string","format":"ipv6"}])", R"("::1")", "1"},
        {R"("oneOf":[{"pattern":"^(?=a)."},{"pattern":"^(?=b)."}])", R"("a")", "1"},
        {R"("oneOf":[{"format":"ipv4"},{"maxLength":3},{"minLength":3}])", R"("a")", R"("abc")"},
        {R"("not":{"pattern":"^(?=a)."})", R"("b")", "1"},
        {R"("not":{"anyOf":[{"type":"null"},{"items":{"format":"ipv4"}}]})", R"(["a"])", "null"},
        {R"("not":{"not":{"not":{"format":"ipv4"}}})", R"("a")", "null"},
        {R"("if":{"format":"ipv4"},"then":{"minLength":7},"else":{"maxLength":3})", R"("a")", R"("abcde")"},
        {R"("not":{"allOf":[{"properties":{"a":{}}}],"unevaluatedProperties":false})", R"({"b":1})", "1"},
        {R"("dependentSchemas":{"a":{"properties":{"a":{"const":1}}}},"unevaluatedProperties":false)", R"({"a":1})",
         R"({"a":2})"},
        {R"("contains":{"const":1},"unevaluatedItems":false)", "[1]", "[2]"},
        {R"("contains":{"const":1},"minContains":0,"maxContains":1)", "[2]", "[1,1]"},
        {R"("not":{"contains":{"const":1},"minContains":2})", "[1]", "[1,1]"},
        {R"("contains":{"format":"ipv4"},"maxContains":1)", R"(["a","10.0.0.1"])", "[]"}};
    for (const Case& each : cases) {
        const SchemaPtr schema = parsed(Format::json, in_braces(each.keywords));
        EXPECT_EQ(round_trip(*schema, each.valid), each.valid) << each.keywords;
        EXPECT_FALSE(schema->encode(1, each.invalid, "")) << each.keywords;
    }
}

TEST(JsonSchema, TextKeepsOrderAndNumbers) {
    const SchemaPtr schema = parsed(Format::json, R"({ "type": "number", "title": "T", "multipleOf": 0.010 })");
    EXPECT_EQ(schema->text(), R"({"type":"number","title":"T","multipleOf":0.010})");
    EXPECT_EQ(schema->normalized_text(), R"({"multipleOf":0.010,"title":"T","type":"number"})");
    EXPECT_EQ(schema->name(), "T");
}

TEST(JsonSchema, InvalidSchemaNamesTheKeyword) {
    const std::pair<std::string_view, std::string_view> cases[] = {
        {R"({"properties":{"a":{"type":"int"}}})", R"("type" in "a" must be one of the types)"},
        {R"({"required":"a"})", "an array of strings"},
        {R"({"multipleOf":0})", "a positive number"},
        {R"({"$ref":"#/$defs/missing"})", "names nothing"},
        {R"({"$ref":"file:///schemas/other.json"})", "add a reference"},
        {"[]", "must be a schema"}};
    for (const auto& [text, mistake] : cases) EXPECT_TRUE(has(error_of(parse(Format::json, text)), mistake));
}

TEST(JsonSchema, ReferencesResolveByNameIdAndAnchor) {
    const SchemaPtr common =
        parsed(Format::json,
               R"({"$id":"https://shop.test/common.json","$defs":{"a/b":{"$anchor":"cents","type":"integer"}}})");
    for (const std::string_view url :
         {"Common#/$defs/a~1b", "../common.json#cents", "https://shop.test/common.json#cents"}) {
        const std::string text = fmt::format(R"({{"$id":"https://shop.test/v1/order.json","$ref":"{}"}})", url);
        EXPECT_TRUE(has(round_trip(*parsed(Format::json, text, {{"Common", common}}), "1.5"), "expected integer"));
    }
}

TEST(JsonSchema, ReaderMustAcceptEveryDocument) {
    expect_verdicts(
        Format::json, in_braces,
        {{R"("type":"integer","maximum":5)", R"("type":["number","null"],"exclusiveMaximum":6)"},
         {R"("multipleOf":0.3)", R"("multipleOf":0.1)"},
         {R"("enum":[1.0,"a"])", R"("enum":["a","b",1])"},
         {R"("type":["string","null"])", R"("oneOf":[{"type":"null"},{"type":"string"}])"},
         {R"("anyOf":[{"type":"null"},{"type":"string"}])", R"("type":["string","null"])"},
         {R"("additionalProperties":false)", R"("properties":{"a":{"type":"string","default":""}},"required":["a"])"},
         {R"("properties":{"x1":{"type":"integer"}},"additionalProperties":false)",
          R"("patternProperties":{"^x":{"type":"number"}},"additionalProperties":false)"},
         {R"("type":"object","properties":{"next":{"$ref":"#"}})",
          R"("$ref":"#/$defs/n","$defs":{"n":{"properties":{"next":{"$ref":"#/$defs/n"}}}})"},
         {R"("if":{"required":["a"]},"then":{"required":["b","c"]})",
          R"("if":{"required":["a"]},"then":{"required":["b"]})"},
         {R"("type":"object")", R"("properties":{"a":{"type":"string"}})",
          "field 'a': only the new schema declares it"},
         {R"("properties":{"a":{}},"additionalProperties":false)", R"("additionalProperties":false)",
          "field 'a': the old schema allows it, and the new schema does not"},
         {R"("type":"object")", R"("required":["a"])", "field 'a': only the new schema requires it; make it optional"},
         {R"("items":{"type":"number"})", R"("items":{"type":"integer"})", "field '[]': the old schema allows number"},
         {R"("maximum":5)", R"("exclusiveMaximum":5)", "has exclusiveMaximum 5"},
         {R"("enum":["a","b"])", R"("const":"a")", R"(allows the value "b")"},
         {R"("type":"string")", R"("anyOf":[{"type":"null"},{"type":"string","maxLength":3}])", "has maxLength 3"},
         {R"("not":{"type":"integer"})", R"("not":{"type":"number"})", R"(has "not")"}});
}

TEST(JsonSchema, ManyChoicesAreNotMultiplied) {
    const std::string text =
        R"({"allOf":[)" + repeated(R"({"anyOf":[{"required":["a"]},{"required":["b"]}]},)", 40) + "{}]}";
    EXPECT_EQ(problems(Format::json, text, text), "");
}

TEST(JsonSchema, FailedAssumptionIsForgotten) {
    // "b" is first compared while "a" is assumed to be compatible, which it is not.
    const auto schema = [](std::string_view type, std::string_view first) {
        return fmt::format(R"({{"properties":{{"first":{},"second":{{"$ref":"#/$defs/b"}}}},"$defs":{{)"
                           R"("a":{{"properties":{{"b":{{"$ref":"#/$defs/b"}},"n":{{"type":"{}"}}}}}},)"
                           R"("b":{{"properties":{{"a":{{"$ref":"#/$defs/a"}}}}}}}}}})",
                           first, type);
    };
    EXPECT_TRUE(has(problems(Format::json, schema("integer", R"({"anyOf":[{"$ref":"#/$defs/a"},{}]})"),
                             schema("string", R"({"$ref":"#/$defs/a"})")),
                    "field 'second.a.n'"));
}

TEST(JsonSchema, EncodingValidatesAndNamesTheField) {
    const SchemaPtr schema = parsed(Format::json, R"({"required":["id"],"additionalProperties":false,"properties":{
        "id":{"type":"integer","minimum":1},"price":{"multipleOf":0.01},
        "tags":{"anyOf":[{"type":"null"},{"type":"array","uniqueItems":true,"items":{"pattern":"^[a-z]+$"}}]}}})");
    EXPECT_EQ(round_trip(*schema, R"({ "id": 1, "price": 19.99, "tags": ["a"] })"),
              R"({"id":1,"price":19.99,"tags":["a"]})");
    EXPECT_EQ(round_trip(*schema, "{}"), "field 'id': it is missing, and required");
    EXPECT_EQ(round_trip(*schema, R"({"id":0})"), "field 'id': 0 violates minimum 1");
    EXPECT_EQ(round_trip(*schema, R"({"id":1,"x":1})"), "field 'x': the schema does not allow it");
    EXPECT_EQ(round_trip(*schema, R"({"id":1,"price":0.015})"), "field 'price': 0.015 is no multiple of 0.01");
    EXPECT_TRUE(has(round_trip(*schema, R"({"id":1,"tags":["a","B"]})"), "field 'tags[1]': \"B\" does not match"));
    EXPECT_TRUE(has(round_trip(*parsed(Format::json, R"({"$ref":"#"})"), "1"), "limit of 600 levels"));
}

TEST(JsonSchema, MultipleOfIsExactForLargeIntegers) {
    const SchemaPtr schema = parsed(Format::json, R"({"multipleOf":2})");
    EXPECT_TRUE(has(round_trip(*schema, "9007199254740993001"), "is no multiple of 2"));
    EXPECT_EQ(round_trip(*schema, "9007199254740993002"), "9007199254740993002");
    EXPECT_EQ(round_trip(*parsed(Format::json, R"({"multipleOf":10})"), "1e30"), "1e30");
}

TEST(JsonSchema, DecodingKeepsTextsAndRejectsOtherData) {
    const SchemaPtr schema = parsed(Format::json, "{}");
    EXPECT_EQ(decoded(*schema, "{\n \"a b\": \"\\\\\" , \"c\": [1.10, \"\\\" \"]}"),
              R"({"a b":"\\","c":[1.10,"\" "]})");
    EXPECT_TRUE(has(decoded(*schema, "{} x"), "this is not JSON"));
    EXPECT_TRUE(has(decoded(*schema, ""), "this is not JSON"));
}

}  // namespace
}  // namespace moldau::schema
