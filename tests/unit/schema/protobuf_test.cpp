#include "schemas.h"

namespace moldau::schema {
namespace {

using namespace std::string_literals;

std::string proto3_file(std::string_view declarations) {
    return fmt::format("syntax = \"proto3\"; {}", declarations);
}

/// Also checks that the base64 form is the same schema.
SchemaPtr proto(std::string_view text, const std::vector<Reference>& references = {}) {
    SchemaPtr schema = parsed(Format::protobuf, text, references);
    EXPECT_EQ(parsed(Format::protobuf, schema->serialized_text(), references)->text(), schema->text());
    return schema;
}

TEST(Protobuf, CanonicalTextKeepsAllDeclarations) {
    const std::string text = R"(syntax = "proto2";
package shop;

import "confluent/meta.proto";
import public "google/type/money.proto";

option java_package = "com.shop";
option (unknown) = { a : 1 };

message Order {
  reserved 9, 20 to 29;
  reserved "old";

  required string id = 1 [default = "ä\n", json_name = "ID", (confluent.field_meta) = { tags: "PII" }];
  optional google.type.Money price = 2;
  map<string, Line> lines = 3;
  repeated group Note = 4 {
    optional double weight = 1 [default = -inf];
  }

  oneof payment {
    State state = 5;
  }

  extensions 100 to max;

  message Line {}
}
enum State {
  OPEN = 0 [deprecated = true];
}

extend Order {
  optional int32 rank = 100;
}

service Orders {
  rpc Watch (Order) returns (stream Order.Line);
}
)";
    EXPECT_EQ(proto(text)->text(), text);
    EXPECT_EQ(proto(text)->name(), "shop.Order");
}

TEST(Protobuf, SpellingsShareOneText) {
    EXPECT_EQ(proto(proto3_file("package p; message A { .p.A.B b = 1; /* note */ message B {} }"))->text(),
              proto(proto3_file("package p;\r\nmessage A{message B{} B b=1;}"))->text());
    const SchemaPtr hidden = proto(proto3_file("message B {} message A { .B outer = 1; B inner = 2; message B {} }"));
    EXPECT_TRUE(has(hidden->text(), "  .B outer = 1;\n  B inner = 2;"));
}

TEST(Protobuf, NormalizationSortsFields) {
    EXPECT_EQ(proto(proto3_file("message A { int32 b = 2; int32 a = 1; }"))->normalized_text(),
              "syntax = \"proto3\";\n\nmessage A {\n  int32 a = 1;\n  int32 b = 2;\n}\n");
}

TEST(Protobuf, NestedMessageKeepsItsIndexBesideMaps) {
    const SchemaPtr schema = proto(proto3_file(
        "message A {} message B { message First { int32 n = 1; } map<int32, bool> m = 1; message Last {} }"));
    EXPECT_EQ(schema->encode(1, R"({"n":7})", "B.First").value(), id_prefix(1) + "\4\2\0\x08\7"s);
    EXPECT_EQ(schema->encode(1, "{}", "B.Last").value(), id_prefix(1) + "\4\2\4");
    EXPECT_EQ(schema->encode(1, "{}", "").value(), id_prefix(1) + '\0');
    EXPECT_EQ(schema->decode({1, bytes_of("\x08\7"), bytes_of("\4\2\0"s)}).value(), R"({"n":7})");
    EXPECT_EQ(schema->encode(1, "{}", "C").error().code, Errc::not_found);
    EXPECT_TRUE(has(decoded(*schema, "\2\4"), "a message that the schema does not have"));
}

TEST(Protobuf, ImportNeedsAReferenceUnlessBuiltIn) {
    const std::string text = proto3_file(R"(import "a/money.proto"; message A { m.Money price = 1; })");
    EXPECT_TRUE(has(error_of(parse(Format::protobuf, text)), "the import \"a/money.proto\" is unknown"));
    const auto with_cents = [&](std::string_view type) {
        return proto(text, {{"a/money.proto",
                             proto(proto3_file(fmt::format("package m; message Money {{ {} cents = 1; }}", type)))}});
    };
    EXPECT_EQ(round_trip(*with_cents("int32"), R"({"price":{"cents":5}})"), R"({"price":{"cents":5}})");
    EXPECT_TRUE(has(can_read(*with_cents("string"), *with_cents("int32")).at(0), "field 'A.price.cents'"));

    const std::pair<std::string_view, std::vector<std::string_view>> folders[] = {
        {"google/protobuf",
         {"any", "api", "descriptor", "duration", "empty", "field_mask", "source_context", "struct", "timestamp",
          "type", "wrappers"}},
        {"google/type",
         {"calendar_period", "color", "date", "datetime", "dayofweek", "decimal", "expr", "fraction", "interval",
          "latlng", "localized_text", "money", "month", "phone_number", "postal_address", "quaternion", "timeofday"}},
        {"confluent", {"meta", "type/decimal", "type/variant", "types/decimal"}}};
    for (const auto& [folder, names] : folders)
        for (const std::string_view name : names)
            EXPECT_EQ(
                error_of(parse(Format::protobuf, proto3_file(fmt::format("import \"{}/{}.proto\";", folder, name)))),
                "no error");
}

TEST(Protobuf, InvalidAndExcessiveSchemasAreRejected) {
    std::string ranges;
    for (int i = 1; i < 3'000; ++i) ranges += fmt::format("reserved {};", i);
    const std::pair<std::string, std::string_view> cases[] = {
        {proto3_file("\nmessage A { int32 a = 1 }"), "line 2, column 25"},
        {proto3_file("message A { B b = 1 [(unknown) = 1]; }"), "A.b: \"B\" is not defined"},
        {"edition = \"2023\"; message A {}", "editions are not supported"},
        {"garbage", "neither a .proto file"},
        {repeated("message A{", 100'000), "limit of 100 levels"},
        {repeated("message A{);", 80'000), "closes no open bracket"},
        {"option (a) = {" + repeated("a <", 100'000), "limit of 100 levels"},
        {"option a" + repeated(".a", 1'000) + " = 1;", "limit of 100 levels"},
        {"package a" + repeated(".a", 1'000) + ";", "limit of 1000 bytes"},
        {"message A {" + ranges + "}", "limit of 4000000 steps"}};
    for (const auto& [text, mistake] : cases) EXPECT_TRUE(has(error_of(parse(Format::protobuf, text)), mistake));
}

TEST(Protobuf, EvolutionNamesFieldAndRemedy) {
    expect_verdicts(
        Format::protobuf,
        [](std::string_view body) { return proto3_file(fmt::format("enum E {{ Z = 0; }} message A {{ {} }}", body)); },
        {{"int32 a = 1;", "E renamed = 1; string b = 2;"},
         {"string a = 1; A b = 2;", "repeated bytes a = 1; repeated A b = 2;"},
         {"int32 a = 1;", "repeated int32 a = 1;"},
         {"int32 a = 1;", "oneof o { int32 a = 1; int32 b = 2; }"},
         {"oneof o { int32 a = 1; int32 b = 2; }", "int32 a = 1; int32 b = 2;"},
         {"map<string, int32> a = 1;", "map<string, int64> b = 1;"},
         {"int32 a = 1;", "sint32 a = 1;",
          "field 'A.a': number 1 is int32 in the old schema and sint32 in the new schema; keep the type"},
         {"repeated int32 a = 1;", "int32 a = 1;", "repeated only in the old schema"},
         {"map<string, int32> a = 1;", "map<string, string> a = 1;", "field 'A.a.value'"},
         {"message B {}", "", "lacks the message A.B"},
         {"message B {} A a = 1;", "message B {} B a = 1;", "is A in the old schema and A.B in the new"},
         {"int32 a = 1; int32 b = 2;", "oneof o { int32 a = 1; int32 b = 2; }", "has both in the oneof 'o'"},
         {"oneof o { int32 a = 1; int32 b = 2; }", "oneof o { int32 a = 1; }", "field 'A.b': the oneof 'o'"}});
    expect_verdicts(
        Format::protobuf, [](std::string_view text) { return std::string(text); },
        {{"message A {}", "message A { required int32 a = 1; }", "required only in the new schema"},
         {"message A { required int32 a = 1; }", "message A {}", "it is required, and the new schema lacks"},
         {"package a; message A {}", "package b; message A {}", "keep the package"}});
}

TEST(Protobuf, RecordsRoundTrip) {
    const SchemaPtr schema = proto(proto3_file(R"(
        import "google/protobuf/timestamp.proto"; import "google/protobuf/duration.proto";
        import "google/protobuf/struct.proto"; import "google/protobuf/wrappers.proto";
        import "confluent/type/decimal.proto";
        enum E { Z = 0; Y = 1; }
        message A { uint64 big_id = 1; repeated sint32 list = 2; map<bool, E> flags = 3; optional float ratio = 4;
            google.protobuf.Timestamp at = 5; google.protobuf.Duration wait = 6; google.protobuf.Struct extra = 7;
            google.protobuf.StringValue note = 8; confluent.type.Decimal price = 9;
            oneof o { bytes raw = 10; int32 n = 11; } })"));
    const std::string json =
        R"({"big_id":"18446744073709551615","list":[-1,2],"flags":{"true":"Y"},"ratio":0.1,)"
        R"("at":"2026-01-31T10:20:30.500Z","wait":"-0.250s","extra":{"a":[null,1,"x",{"b":true}]},)"
        R"("note":"","price":-12.50,"raw":"/w=="})";
    EXPECT_EQ(round_trip(*schema, json), json);
    EXPECT_EQ(round_trip(*schema, R"({"bigId":3,"ratio":null})"), R"({"big_id":"3","list":[],"flags":{}})");
    EXPECT_EQ(round_trip(*schema, R"({"list":[1,"x"]})"),
              R"(field 'list[1]': expected a value of type sint32, found "x")");
    EXPECT_TRUE(has(round_trip(*schema, R"({"flags":{"true":"X"}})"), "field 'flags.true': expected one of Z, Y"));
    EXPECT_TRUE(has(round_trip(*schema, R"({"raw":"","n":1})"), "field 'n': it is in the oneof 'o' with 'raw'"));
    EXPECT_TRUE(has(round_trip(*schema, R"({"ratios":1})"), "did you mean 'ratio'?"));
}

TEST(Protobuf, DecodingMergesRepeatsAndShowsUnknownFields) {
    const SchemaPtr schema =
        proto(proto3_file("message A { oneof o { int32 a = 1; int32 b = 2; } A next = 3; repeated int32 list = 4; }"));
    EXPECT_EQ(decoded(*schema, "\0\x10\1\x08\2\x1A\2\x20\5\x1A\3\x22\1\6\x38\x09"s),
              R"({"next":{"list":[5,6]},"list":[],"a":2,"7":[9]})");
    EXPECT_TRUE(has(decoded(*schema, "\0\0\7"s), "the data ends early"));
    EXPECT_TRUE(has(decoded(*schema, "\0\x0A\0"s), "field 'a': the data has another type"));
    EXPECT_TRUE(has(decoded(*schema, '\0' + repeated("\x3B", 100'000)), "the data ends early"));
    EXPECT_TRUE(
        has(round_trip(*schema, repeated(R"({"next":)", 100) + "{}" + repeated("}", 100)), "limit of 100 levels"));
}

}  // namespace
}  // namespace moldau::schema
