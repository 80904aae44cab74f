#include "arguments/group_values.h"

#include <gtest/gtest.h>

namespace moldau::cli {
namespace {

TEST(GroupValues, ReadTopicsWithTheirPartitions) {
    EXPECT_EQ(*parse_topic_partitions("orders"), (TopicPartitions{"orders", {}}));
    EXPECT_EQ(*parse_topic_partitions("orders:3"), (TopicPartitions{"orders", {3}}));
    EXPECT_EQ(*parse_topic_partitions("orders:2,0,2"), (TopicPartitions{"orders", {0, 2}}));
    for (const char* text : {"", ":0", "orders:", "orders:0,"}) {
        const auto parsed = parse_topic_partitions(text);
        ASSERT_FALSE(parsed) << text;
        EXPECT_TRUE(parsed.error().message.starts_with(fmt::format("'{}' is not a topic", text)));
    }
    for (const char* text : {"orders:-1", "orders:x", "orders:0:1", "a:2147483648"}) {
        const auto parsed = parse_topic_partitions(text);
        ASSERT_FALSE(parsed) << text;
        EXPECT_TRUE(parsed.error().message.starts_with(fmt::format("'{}': '", text))) << parsed.error().message;
        EXPECT_TRUE(parsed.error().message.ends_with("is not a partition, a number from 0 to 2147483647"));
    }
}

TEST(GroupValues, ReadStatesWhateverTheirCase) {
    EXPECT_EQ(*parse_group_states("stable,EMPTY,preparingrebalance"),
              (std::vector<std::string>{"Stable", "Empty", "PreparingRebalance"}));
    EXPECT_EQ(*parse_group_types("Classic,consumer"), (std::vector<std::string>{"classic", "consumer"}));
    EXPECT_EQ(parse_group_states("stable,idle").error().message,
              "'idle' is not a state of a group; choose from PreparingRebalance, CompletingRebalance, Stable, Dead, "
              "Empty, Assigning, Reconciling, NotReady");
    EXPECT_FALSE(parse_group_types(""));
}

}  // namespace
}  // namespace moldau::cli
