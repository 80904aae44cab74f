#include "topics/topic_pattern.h"

#include <gtest/gtest.h>

namespace moldau::cli {
namespace {

using Filters = std::vector<PartitionFilter>;
using Names = std::vector<std::string>;

TEST(TopicPattern, IsOnlyWhatNoNameCanBe) {
    for (const char* name : {"orders", "orders.v1", "a-b_c", ""}) EXPECT_FALSE(is_pattern(name)) << name;
    for (const char* pattern : {"orders.*", "a|b", "test\\.topic", "^a", "[ab]", "a+"})
        EXPECT_TRUE(is_pattern(pattern));
}

TEST(TopicPattern, MatchesWholeNames) {
    const auto matches = [](const std::string& pattern, const std::string& name) {
        return (*matcher_of(pattern))(name);
    };
    EXPECT_TRUE(matches("logs-.*", "logs-web"));
    EXPECT_FALSE(matches("logs-.*", "old-logs-web"));
    EXPECT_FALSE(matches("logs-.*", "logs"));
    EXPECT_TRUE(matches("orders.v1", "orders.v1"));
    EXPECT_FALSE(matches("orders.v1", "orders-v1")) << "the dot of a name is one";
    EXPECT_TRUE(matches("orders\\.v1", "orders.v1"));
    EXPECT_EQ(matcher_of("(").error().message,
              "'(' is not a regular expression; for example, 'logs-.*' matches all topics that begin with logs-");
}

TEST(TopicPattern, RecognisesGlobs) {
    EXPECT_EQ(regex_of_glob("*"), ".*");
    EXPECT_EQ(regex_of_glob("a.v1-*"), "a\\.v1-.*");
    EXPECT_EQ(regex_of_glob("w-?"), "w-.{1}");
    EXPECT_EQ(regex_of_glob("^(a|b)-*"), "^(a|b)-.*");
    for (const char* text : {"a", "a.*", "a[0-9]*", "(a-?b)", "a-.*"})
        EXPECT_EQ(regex_of_glob(text), std::nullopt) << text;
}

TEST(TopicPattern, StandsInListsWithCommas) {
    EXPECT_EQ(*parse_topics("a"), Names{"a"});
    EXPECT_EQ(*parse_topics("a, b.v1 ,logs-.*,"), (Names{"a", "b.v1", "logs-.*"}));
    EXPECT_EQ(*parse_topics("(web,app)-[a,b],x{1,2}"), (Names{"(web|app)-[a,b]", "x{1,2}"}));
    EXPECT_EQ(*parse_topics("a\\,b"), Names{"a\\,b"});
    for (const char* nothing : {"", ",", " "})
        EXPECT_EQ(parse_topics(nothing).error().message, fmt::format("'{}' names no topic", nothing));
    EXPECT_FALSE(parse_topics("a,(b"));
}

TEST(TopicPattern, MayHavePartitions) {
    constexpr std::int64_t no_end = std::numeric_limits<std::int64_t>::max();
    EXPECT_EQ(*parse_partition_filters("a"), (Filters{{"a", {}}}));
    EXPECT_EQ(*parse_partition_filters("a:0"), (Filters{{"a", {{0, 1}}}}));
    EXPECT_EQ(*parse_partition_filters("a:0,2,b:1-3,5-,c,d.*:-3"),
              (Filters{{"a", {{0, 1}, {2, 3}}}, {"b", {{1, 3}, {5, no_end}}}, {"c", {}}, {"d.*", {{0, 3}}}}));
    EXPECT_EQ(*parse_partition_filters(":0"), (Filters{{".*", {{0, 1}}}}));
    EXPECT_EQ(*parse_partition_filters("a,0"), (Filters{{"a", {}}, {"0", {}}})) << "a topic may be called 0";
    for (const char* wrong : {"a:", "a:x", "a:-", "a:0,", "a:2147483648", "a:1--2", "", "(:0"})
        EXPECT_FALSE(parse_partition_filters(wrong)) << wrong;
    EXPECT_EQ(parse_partition_filters("a:x").error().message,
              "'x' is not a partition or a range of them, such as 3, 2-4 or 5-");
}

}  // namespace
}  // namespace moldau::cli
