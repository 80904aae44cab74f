#include <gtest/gtest.h>

#include <moldau/node/event_log.h>

namespace moldau::node {
namespace {

struct EventLogTest : testing::Test {
    EventLogTest() {
        log::set_sink([this](log::Level, std::string_view line) { lines.emplace_back(line); }, log::Level::info);
    }
    ~EventLogTest() override {
        log::set_sink([](log::Level, std::string_view) {}, log::Level::warn);
    }

    EventLog events;
    runtime::TimePoint now{};
    std::vector<std::string> lines;
};

TEST_F(EventLogTest, PartitionsWithTheSameEventShareALine) {
    events.add({.text = "fenced"});
    for (int i = 0; i < 1000; ++i) events.add({log::Level::info, "changed", fmt::format("t-{}", i)});
    events.flush(now);
    EXPECT_EQ(lines, (std::vector<std::string>{"fenced", "t-0, t-1, t-2, t-3, t-4 and 995 more: changed"}));
}

TEST_F(EventLogTest, RepeatsAreSummedUpAfterTheWindow) {
    for (int i = 0; i < 100; ++i) {
        events.add({.text = "again"});
        events.flush(now);
    }
    EXPECT_EQ(lines.size(), 3U);
    ASSERT_EQ(events.next_flush(), now + EventLog::window);
    events.flush(events.next_flush());
    EXPECT_EQ(lines.back(), "again (97 in the last 10 s)");
    EXPECT_EQ(events.next_flush(), runtime::never);
}

TEST_F(EventLogTest, SummedLineNamesEachPartitionOnce) {
    for (int i = 0; i < 20; ++i) {
        events.add({log::Level::info, "changed", i % 2 == 0 ? "t-0" : "t-1"});
        events.flush(now);
    }
    events.flush(events.next_flush());
    EXPECT_EQ(lines.back(), "t-1, t-0: changed (17 in the last 10 s)");
}

TEST_F(EventLogTest, ManyDifferentEventsAreCutButWarningsStay) {
    for (int i = 0; i < 50; ++i) events.add({log::Level::info, std::to_string(i), "t-0"});
    events.add({log::Level::warn, "unclean", "t-1"});
    events.flush(now);
    ASSERT_EQ(lines.size(), 22U);
    EXPECT_EQ(lines[20], "t-1: unclean");
    EXPECT_TRUE(lines[21].starts_with("30 more partition changes"));
}

TEST_F(EventLogTest, FloodOfDifferentEventsIsCountedUntilTheWindowEnds) {
    for (int i = 0; i < 1000; ++i) {
        events.add({log::Level::info, std::to_string(i), "t-0"});
        events.flush(now);
    }
    EXPECT_EQ(lines.size(), 200U);
    events.flush(events.next_flush());
    EXPECT_TRUE(lines.back().starts_with("800 more partition changes"));
    EXPECT_FALSE(events.is_flooded());
}

}  // namespace
}  // namespace moldau::node
