#include "rows.h"

namespace moldau::schema {
namespace {

using namespace std::string_view_literals;

Table proto3_table(std::string_view fields) {
    std::string imports;
    for (const char* file : {"google/protobuf/any", "google/protobuf/duration", "google/protobuf/empty",
                             "google/protobuf/struct", "google/protobuf/timestamp", "google/protobuf/wrappers",
                             "google/type/date", "confluent/meta", "confluent/type/decimal"})
        imports += fmt::format(R"(import "{}.proto";)", file);
    return {Format::protobuf,
            fmt::format(R"(syntax = "proto3"; {} message M {{ {} }} message N {{}})", imports, fields)};
}

TEST(ProtobufRows, IntegersKeepTheirRange) {
    const Table table = proto3_table("int32 a = 1; sint64 b = 2; fixed32 c = 3; uint64 d = 4; bool e = 5;");
    EXPECT_EQ(table.columns(), "a int, b long, c long, d decimal(20,0), e boolean");
    EXPECT_EQ(table.row_of_json(R"({"a":-1,"b":"-9223372036854775808","c":4294967295,"d":"18446744073709551615"})"),
              "-1 -9223372036854775808 4294967295 18446744073709551615 0");
    EXPECT_EQ(table.row("\x00\x28\x07"sv), "0 0 0 0 1");
}

TEST(ProtobufRows, AbsentFieldIsNullOnlyIfItHasPresence) {
    const Table table = proto3_table(R"(
        string s = 1; optional int32 o = 2; E e = 3; repeated int32 r = 4; map<bool, string> m = 5;
        google.protobuf.Int32Value w = 6; enum E { NONE = 0; })");
    EXPECT_EQ(table.columns(),
              "s string, o int, e string, r list<element int>, m map<key boolean, value string>, w int");
    EXPECT_EQ(table.row("\x00"sv), "'' null 'NONE' [] [] null");
    EXPECT_EQ(table.row("\x00\x10\x00\x18\x09\x2A\x00\x32\x00"sv), "'' 0 '9' [] [0 ''] 0");
    const Table old(Format::protobuf,
                    "message M { optional int32 a = 1 [default = 5]; optional group G = 2 { "
                    "optional int32 x = 3; } }");
    EXPECT_EQ(old.row("\x00\x13\x18\x01\x14"sv), "null [1]");
}

TEST(ProtobufRows, RepeatedOccurrencesMerge) {
    const Table table = proto3_table(R"(
        repeated int32 r = 1; oneof o { int32 a = 2; int32 b = 3; } P p = 4; map<int32, int32> m = 5;
        message P { int32 x = 1; int32 y = 2; })");
    EXPECT_EQ(table.row("\x00\x08\x01\x18\x05\x0A\x02\x02\x03\x10\x04\x22\x02\x08\x01\x22\x02\x10\x02"sv),
              "[1 2 3] [1 2] [] 4 null");
    EXPECT_EQ(table.row("\x00\x2A\x04\x08\x01\x10\x02\x2A\x04\x08\x01\x10\x03"sv), "[] null [1 3] null null (inexact)");
}

TEST(ProtobufRows, UnknownFieldMakesTheRowInexact) {
    const Table table = proto3_table("google.protobuf.Int32Value w = 1;");
    EXPECT_EQ(table.row("\x00\x10\x01"sv), "null (inexact)");
    EXPECT_EQ(table.row("\x00\x0A\x02\x10\x01"sv), "0 (inexact)");
}

TEST(ProtobufRows, TimestampIsRoundedDownToMicroseconds) {
    const Table table = proto3_table("google.protobuf.Timestamp t = 1;");
    EXPECT_EQ(table.columns(), "t timestamptz");
    EXPECT_EQ(table.row_of_json(R"({"t":"1970-01-01T00:00:01.000002Z"})"), "1000002");
    EXPECT_EQ(table.row_of_json(R"({"t":"1969-12-31T23:59:59.999999999Z"})"), "-1 (inexact)");
    EXPECT_EQ(table.row_of_json(R"({"t":{"nanos":-1}})"), "null (inexact)");
    EXPECT_EQ(table.row_of_json(R"({"t":{"seconds":"9223372036854775807"}})"), "null (inexact)");
}

TEST(ProtobufRows, IncompleteDateIsNull) {
    const Table table = proto3_table("google.type.Date d = 1;");
    EXPECT_EQ(table.columns(), "d date");
    EXPECT_EQ(table.row_of_json(R"({"d":{"year":1969,"month":12,"day":31}})"), "-1");
    EXPECT_EQ(table.row_of_json(R"({"d":{"month":12,"day":31}})"), "null (inexact)");
    EXPECT_EQ(table.row_of_json(R"({"d":{"year":2026,"month":2,"day":30}})"), "null (inexact)");
}

TEST(ProtobufRows, DecimalTakesItsScaleFromTheOption) {
    const Table table = proto3_table(R"(
        confluent.type.Decimal a = 1 [(confluent.field_meta) = {
            params: [{key: "precision", value: "5"}, {key: "scale", value: "2"}] }];
        confluent.type.Decimal b = 2;)");
    EXPECT_EQ(table.columns(), "a decimal(5,2), b string");
    EXPECT_EQ(table.row_of_json(R"({"a":-999.9,"b":1.250})"), "-99990 '1.250'");
    EXPECT_EQ(table.row_of_json(R"({"a":1.25000})"), "125 null");
    EXPECT_EQ(table.row_of_json(R"({"a":{"scale":-2147483648}})"), "0 null");
    for (const char* number : {"1000", "1.251", R"({"value":"AQ==","scale":-2147483648})", "1e-500"})
        EXPECT_EQ(table.row_of_json(fmt::format(R"({{"a":{}}})", number)),
                  "field 'a': the number does not fit decimal(5,2)");
}

TEST(ProtobufRows, DynamicEmptyAndRecursiveMessagesAreJson) {
    const Table table = proto3_table(R"(
        google.protobuf.Struct s = 1; google.protobuf.Value v = 2; google.protobuf.Empty e = 3; M m = 4;
        google.protobuf.Any a = 5; google.protobuf.Duration d = 6;)");
    EXPECT_EQ(table.columns(),
              "s string, v string, e string, m string, a struct<type_url string, value binary>, "
              "d struct<seconds long, nanos int>");
    EXPECT_EQ(table.row_of_json(R"({"s":{"k":[1,null]},"v":"x","e":{},"m":{"d":"2s"},"d":"-1.5s"})"),
              R"('{"k":[1,null]}' '"x"' '{}' '{"d":"2s"}' null [-1 -500000000])");
}

TEST(ProtobufRows, ReaderServesOneMessageAndOutlivesItsCaller) {
    const auto make = [](std::string_view path) {
        return make_row_reader(parsed(Format::protobuf, "message A {} message B { optional int32 x = 1; }"),
                               {1, bytes_of(path)});
    };
    const auto reader = make("\x02\x02").value();
    EXPECT_EQ(columns_text(reader->columns()), "x int");
    EXPECT_EQ(values_text(reader->read({1, bytes_of("\x08\x07"sv), bytes_of("\x02\x02"sv)}).value().values), "7");
    EXPECT_TRUE(has(error_of(reader->read({1, bytes_of("\x00"sv)})), "does not name the message B"));
    EXPECT_TRUE(has(error_of(make("\x02\x04")), "a message that the schema does not have"));
}

TEST(ProtobufRows, EmptyMessagesCountWithAllTheirColumns) {
    std::string fields;
    for (int number = 1; number < 1'000; ++number) fields += fmt::format("int32 f{0} = {0};", number);
    const Table table = proto3_table(fmt::format("repeated W w = 1; message W {{ {} }}", fields));
    EXPECT_TRUE(has(table.row('\0' + repeated("\x0A\x00"sv, 2'000)), "limit of 1000000 values"));
}

}  // namespace
}  // namespace moldau::schema
