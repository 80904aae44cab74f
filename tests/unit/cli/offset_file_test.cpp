#include "groups/offset_file.h"

#include <gtest/gtest.h>

namespace moldau::cli {
namespace {

using namespace std::string_view_literals;

const PartitionOffsets expected{{{"a", 0}, Offset(5)}, {{"b", 12}, Offset(1500)}};

TEST(OffsetFile, HoldsWhatWasWritten) {
    const std::string text = offset_row("", {"a", 0}, Offset(5)) + offset_row("", {"b", 12}, Offset(1500));
    EXPECT_EQ(text, "a,0,5\nb,12,1500\n");
    EXPECT_EQ(offsets_of(*parse_offset_file(text), "g"), expected);
}

TEST(OffsetFile, GroupsStayTextInSpreadsheetsAndComeBack) {
    for (const char* group : {"=1+1", "-x", "'=x", "a,b", "a;b", "say \"hi\"", "two\nlines", " blank ", "it's", "@x"}) {
        const std::string row = offset_row(group, {"-t", 0}, Offset(5));
        EXPECT_FALSE(row.starts_with('=') || row.starts_with("\"=")) << row;
        const auto file = parse_offset_file(row);
        ASSERT_TRUE(file) << row << file.error().message;
        EXPECT_EQ(*file, (OffsetFile{{group, {{{"-t", 0}, Offset(5)}}}})) << row;
    }
    EXPECT_EQ(offset_row("=1+1,2", {"a", 0}, Offset(5)), "\"'=1+1,2\",a,0,5\n");
}

TEST(OffsetFile, ReadsWhatSpreadsheetsAndEditorsMakeOfIt) {
    const std::string_view files[] = {
        "a,0,5\nb,12,1500",
        "\357\273\277a,0,5\nb,12,1500\n",
        "a,0,5\r\nb,12,1500\r\n",
        "a,0,5\rb,12,1500\r",
        "a;0;5\nb;12;1500\n",
        "a\t0\t5\nb\t12\t1500\n",
        "a, 0, 5\n b , 12 , 1500 \n",
        "a,\302\2400,5\nb,12,1500\n",
        "\"a\",\"0\",\"5\"\n\"b\",\"12\",\"1500\"\n",
        "\n\na,0,5\n   \n,,\nb,12,1500\n,,\n\n",
        "a,0,5,\nb,12,1500,\n",
        "a,0.0,5.0\nb,12.0,1500.0\n",
        "sep=;\na;0;5\nb;12;1500\n",
        "topic,partition,offset\na,0,5\nb,12,1500\n",
        "Partition;NEW OFFSET;Topic;Note\n0;5;a;\n12;1500;b;late\n",
        "My offsets\n\nTOPIC,PARTITION,OFFSET\na,0,5\nb,12,1500\n",
        "\xFF\xFE"
        "a\0,\0"
        "0\0,\0"
        "5\0\r\0\n\0b\0,\0"
        "1\0"
        "2\0,\0"
        "1\0"
        "5\0"
        "0\0"
        "0\0"sv,
    };
    for (const std::string_view text : files) {
        const auto file = parse_offset_file(text);
        ASSERT_TRUE(file) << text << ": " << file.error().message;
        EXPECT_EQ(offsets_of(*file, "g"), expected) << text;
    }
}

TEST(OffsetFile, ReadsTheJsonOfKafkaDeleteRecords) {
    const std::string json =
        R"({"partitions":[{"topic":"a","partition":0,"offset":5},
                          {"topic":"b","partition":12,"offset":1500}],"version":1})";
    std::string utf16 = "\xFF\xFE";
    for (const char c : json) utf16 += {c, '\0'};
    const std::string without_version =
        "{\r\n \"partitions\": [{\"offset\": 5, \"partition\": 0, \"topic\": \"a\"},\r\n"
        "  {\"topic\": \"b\", \"partition\": 12, \"offset\": 1500},\r\n ]\r\n}\r\n";
    for (const std::string& text : {json, "\xEF\xBB\xBF\n" + json, utf16, without_version}) {
        const auto file = parse_offset_file(text);
        ASSERT_TRUE(file) << text << ": " << file.error().message;
        EXPECT_EQ(*file, (OffsetFile{{"", expected}})) << text;
    }
    const std::pair<std::string_view, std::string_view> wrong[] = {
        {"{\"partitions\":[\n{\"topic\":\"a\" \"partition\":0}]}", "line 2: this is not JSON: "},
        {R"({"partitions":[],"version":2})", "version must be 1, but it is 2"},
        {R"({"version":1})", "partitions must be a list, but it is missing"},
        {R"({"partitions":[{"topic":"a","partition":0,"replicas":[1]}]})",
         "entry 1 of partitions: offset must be a whole number, but it is missing"},
        {R"({"partitions":[{"topic":"a","partition":0,"offset":"5"}]})",
         "entry 1 of partitions: offset must be a whole number, but it is \"5\""},
        {R"({"partitions":[{"topic":"a","partition":-1,"offset":5}]})", "entry 1 of partitions: there is no partition"},
        {R"({"partitions":[{"partition":0,"offset":5}]})",
         "entry 1 of partitions: topic must be the name of a topic, but it is missing"},
        {R"({"partitions":[{"topic":"a","partition":0,"offset":5},{"topic":"a","partition":0,"offset":6}]})",
         "entry 2 of partitions: partition 0 of topic 'a' is listed twice"},
        {R"({"partitions":["a"]})", "entry 1 of partitions: \"a\" is not an object with topic, partition and offset"},
    };
    for (const auto& [text, message] : wrong) {
        const auto parsed = parse_offset_file(text);
        ASSERT_FALSE(parsed) << text;
        EXPECT_TRUE(parsed.error().message.starts_with(message)) << parsed.error().message;
    }
}

TEST(OffsetFile, MayNameGroups) {
    const auto file = parse_offset_file("g,a,0,5\r\n\r\nh,a,0,6\r\n\"g\",\"b\",1,-2");
    ASSERT_TRUE(file);
    EXPECT_EQ(offsets_of(*file, "g"), (PartitionOffsets{{{"a", 0}, Offset(5)}, {{"b", 1}, Offset(-2)}}));
    EXPECT_EQ(offsets_of(*file, "h"), (PartitionOffsets{{{"a", 0}, Offset(6)}}));
    EXPECT_TRUE(offsets_of(*file, "nobody").empty());
    EXPECT_EQ(offsets_of(*parse_offset_file("offset,topic,group,partition\n5,a,g,0"), "g"),
              (PartitionOffsets{{{"a", 0}, Offset(5)}}));
    EXPECT_TRUE(parse_offset_file("")->empty());
}

TEST(OffsetFile, NamesLineAndValueOfWhatIsWrong) {
    constexpr const char* shortened =
        "; format the column as a number without decimals, thousands separators and exponents";
    const std::pair<std::string_view, std::string> wrong[] = {
        {"a,0,5\na,0", "line 2: 'a,0' is not topic,partition,offset"},
        {"My offsets\na,0,5", "line 1: 'My offsets' is not topic,partition,offset"},
        {"a,-1,5", "line 1: there is no partition -1"},
        {"a,2147483648,5", "line 1: there is no partition 2147483648"},
        {"a,x,5", "line 1: partition: 'x' is not a whole number"},
        {"a,0,5\nTotal,,5", "line 2: partition: '' is not a whole number"},
        {",0,5", "line 1: the name of the topic is missing, or too long"},
        {"g,a,0,5,x", "line 1: 'g,a,0,5,x' is not topic,partition,offset"},
        {"a,0,5\n\na,0,6", "line 3: partition 0 of topic 'a' is listed twice"},
        {"a;0;1,500", std::string("line 1: offset: '1,500' is not a whole number") + shortened},
        {"a;0;1.500", std::string("line 1: offset: '1.500' is not a whole number") + shortened},
        {"a,0,1.23457E+11", std::string("line 1: offset: '1.23457E+11' is not a whole number") + shortened},
        {"a,0,\"5", "line 1: a quote is not closed"},
        {"a,0,\"5\"x", "line 1: there is text after the closing quote of '5'"},
    };
    for (const auto& [text, message] : wrong) {
        const auto parsed = parse_offset_file(text);
        ASSERT_FALSE(parsed) << text;
        EXPECT_EQ(parsed.error().message, message);
    }
    EXPECT_FALSE(parse_offset_file(std::string(40'000, 'x') + ",0,5"));
    EXPECT_TRUE(parse_offset_file("a,0,5\nT\xFC"
                                  "b,a,0,5")
                    .error()
                    .message.starts_with("line 2: the text is not UTF-8; "));
}

}  // namespace
}  // namespace moldau::cli
