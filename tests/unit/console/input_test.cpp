#include "input.h"

#include <gtest/gtest.h>

#include "responses.h"

namespace moldau::console {
namespace {

TEST(Input, IntegersMayBeStrings) {
    Input input = Input::of_json(R"({"a":"9223372036854775807","b":7,"c":null})");
    EXPECT_EQ(input.integer("a", 0, Input::max_int64), Input::max_int64);
    EXPECT_EQ(input.index("b"), 7);
    EXPECT_FALSE(input.optional_integer("c", 0, 1));
    EXPECT_TRUE(input.check());
}

TEST(Input, FirstMistakeIsReportedAlsoFromAnElement) {
    Input input = Input::of_json(R"({"steps":[{"partition":-1}]})");
    input.objects("steps").front().index("partition");
    input.text("name");
    EXPECT_EQ(input.check().error().message, "'partition' must be a whole number from 0 to 2147483647");
}

TEST(Input, NameLongerThanKafkaAllowsIsRejected) {
    Input input = Input::of_query({{"name", std::string(40'000, 'x')}});
    input.text("name");
    EXPECT_EQ(input.check().error().message, "'name' must be a text of at most 32767 bytes");
}

TEST(Responses, AdviceForTheCommandLineIsLeftOut) {
    EXPECT_EQ(message_of(client::failure_of(protocol::ErrorCode::unknown_topic_or_partition, "topic 'a'")),
              "topic 'a': it does not exist (UNKNOWN_TOPIC_OR_PARTITION)");
    EXPECT_TRUE(
        message_of(client::failure_of(protocol::ErrorCode::non_empty_group, "g")).ends_with("stop its members first"));
}

}  // namespace
}  // namespace moldau::console
