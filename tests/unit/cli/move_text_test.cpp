#include <gtest/gtest.h>

#include "moves/move_file.h"
#include "moves/plan_text.h"

namespace moldau::cli {
namespace {

std::string move_file_error(std::string_view entries) {
    const auto targets = parse_move_file(fmt::format(R"({{"version":1,"partitions":[{}]}})", entries));
    return targets ? "none" : targets.error().message;
}

TEST(MoveFileTest, PrintedPlanIsReadBackAlsoAsWindowsSavesIt) {
    const BrokerIds target{NodeId(2), NodeId(3)};
    const std::string text = move_file_of({{{"orders", 1}, {{NodeId(1)}, target, 5}}});
    std::string utf16 = "\xFF\xFE";
    for (const char each : text) utf16 += {each, '\0'};
    for (const std::string& saved : {text, "\xEF\xBB\xBF" + text + "\r\n", utf16})
        EXPECT_EQ(parse_move_file(saved).value(), (std::map<TopicPartition, BrokerIds>{{{"orders", 1}, target}}));
}

TEST(MoveFileTest, WrongEntriesAreNamed) {
    constexpr std::string_view good = R"({"topic":"a","partition":0,"replicas":[1],"log_dirs":["any"]})";
    EXPECT_EQ(move_file_error(good), "none");
    EXPECT_EQ(move_file_error(fmt::format("{0},{0}", good)),
              "entry 2 of partitions: partition 0 of topic 'a' is listed twice");
    EXPECT_TRUE(move_file_error(R"({"topic":"a","partition":0,"replicas":["1"]})").contains("list of broker ids"));
    EXPECT_TRUE(move_file_error(R"({"topic":"a","partition":-1,"replicas":[1]})").contains("0 or greater"));
    EXPECT_TRUE(
        move_file_error(R"({"topic":"a","partition":0,"replicas":[1],"log_dirs":["/b"]})").contains("log_dirs"));
}

TEST(MoveProgressTest, TellsTheTimeLeftOrWhyThereIsNone) {
    MoveProgress progress{.moves = 4, .running = 3, .missing_bytes = 600 << 20, .bytes_per_second = 1 << 20};
    EXPECT_EQ(progress_text(progress), "1 of 4 moves done; 600.0 MiB to copy at 1.0 MiB/s, about 10 min left");
    progress.bytes_per_second = -1;
    EXPECT_TRUE(progress_text(progress).ends_with("producers write faster than the moves copy"));
    progress.stopped = {NodeId(4)};
    EXPECT_TRUE(progress_text(progress).ends_with("waiting for stopped brokers: 4"));
}

}  // namespace
}  // namespace moldau::cli
