#include <moldau/schema/context.h>

#include "schemas.h"

namespace moldau::schema {
namespace {

using namespace std::string_literals;

TEST(Prefix, IdPrecedesData) {
    const std::string record = id_prefix(258) + "abc";
    EXPECT_EQ(record, "\0\0\0\1\2abc"s);
    const Framed framed = read_prefix(bytes_of(record)).value();
    EXPECT_EQ(id_text(framed.id), "258");
    EXPECT_EQ(text_of(framed.data), "abc");
}

TEST(Prefix, GuidInHeaderLeavesDataWhole) {
    const std::string header = "\1" + repeated("\xAB", 16) + "rest";
    const Framed framed = read_prefix(bytes_of("abc"), bytes_of(header)).value();
    EXPECT_EQ(id_text(framed.id), "abababab-abab-abab-abab-abababababab");
    EXPECT_EQ(text_of(framed.data), "abc");
    EXPECT_EQ(text_of(*framed.header_rest), "rest");
}

TEST(Prefix, OtherBytesHaveNone) {
    for (const std::string& bytes : {""s, "\0\0\0\1"s, "plain text"s, "\1short"s, "\0\xFF\0\0\1"s})
        EXPECT_FALSE(read_prefix(bytes_of(bytes)));
}

TEST(Schema, EmptyOversizedAndForeignTextIsRejected) {
    for (const Format format : {Format::avro, Format::protobuf, Format::json}) {
        EXPECT_EQ(error_of(parse(format, " \r\n")), "the schema is empty");
        EXPECT_TRUE(has(error_of(parse(format, std::string(max_schema_bytes + 1, ' '))), "limit of 1048576"));
        EXPECT_TRUE(has(error_of(parse(format, "\"\xE4\"")), "not UTF-8"));
    }
}

TEST(Schema, ByteOrderMarkIsIgnored) {
    EXPECT_EQ(parsed(Format::avro, "\xEF\xBB\xBF\"int\"\r\n")->text(), "\"int\"");
}

TEST(Schema, FormatsDoNotMix) {
    const SchemaPtr avro = parsed(Format::avro, "\"int\"");
    EXPECT_TRUE(
        has(can_read(*parsed(Format::json, "{}"), *avro).at(0), "the new schema is JSON and the old schema is AVRO"));
    EXPECT_EQ(error_of(parse(Format::json, "{}", {{"a", avro}})), "the reference 'a' is AVRO, but must be JSON");
}

TEST(Schema, ChainOfReferencesIsLimited) {
    Result<SchemaPtr> schema = parse(Format::json, "{}");
    for (std::size_t i = 0; i <= max_references; ++i) schema = parse(Format::json, "{}", {{"a", schema.value()}});
    EXPECT_TRUE(has(error_of(schema), "the references are 501 schemas"));
}

TEST(Schema, CarriageReturnEndsAProtobufComment) {
    EXPECT_EQ(parsed(Format::protobuf, "syntax = \"proto3\";\r// note\rmessage M {}\r")->name(), "M");
}

TEST(Schema, ContextOfATopicIsTheOnlyOneWithItsSubjects) {
    EXPECT_EQ(context_of_topic("t", R"([":.a:t-value", ":.a:t-key", ":.b:t-2-value", "u-value", 1])"), ":.a:");
    for (const char* listing : {R"([":.a:t-value", "t-value"])", R"([":.a:t-key", ":.b:t-value"])", "[]", "{}", ""})
        EXPECT_EQ(context_of_topic("t", listing), "") << listing;
    EXPECT_EQ(referenced_subject("money", ":.a:t-value"), ":.a:money");
    EXPECT_EQ(referenced_subject(":.:money", ":.a:t-value"), ":.:money");
    EXPECT_EQ(referenced_subject("money", "t-value"), "money");
}

}  // namespace
}  // namespace moldau::schema
