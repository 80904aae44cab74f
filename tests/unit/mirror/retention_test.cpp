#include "core/retention.h"

#include <gtest/gtest.h>

namespace moldau::mirror {
namespace {

constexpr std::int64_t hour_ms = 3'600'000;
constexpr std::int64_t day_ms = 24 * hour_ms;
constexpr Timestamp caught_up_at{100 * day_ms};

Currency judge_after(std::int64_t hours, std::optional<std::int64_t> lag_ms) {
    return judge_currency(caught_up_at, caught_up_at + (hours * hour_ms), day_ms, lag_ms);
}

TEST(MirrorCurrency, TimeIsRecordedFourTimesInTombstonesLife) {
    EXPECT_EQ(judge_after(5, 0), Currency{});
    EXPECT_EQ(judge_after(7, 1000), (Currency{.new_time = caught_up_at + ((7 * hour_ms) - 1000)}));
}

TEST(MirrorCurrency, TopicThatIsBehindKeepsItsTime) {
    EXPECT_EQ(judge_after(23, 22 * hour_ms), Currency{});
    EXPECT_EQ(judge_after(23, std::nullopt), Currency{});
}

TEST(MirrorCurrency, CatchingUpTooLateProvesNothing) {
    EXPECT_EQ(judge_after(24, 0), Currency{Currency::Kind::unverified});
}

TEST(MirrorCurrency, TopicWithoutTimeBeginsNow) {
    EXPECT_EQ(judge_currency(std::nullopt, caught_up_at, day_ms, std::nullopt), Currency{.new_time = caught_up_at});
}

TEST(MirrorCurrency, ShortLivedTombstonesAreNotWatched) {
    EXPECT_EQ(judge_currency(caught_up_at, caught_up_at, 1000, 0), Currency{Currency::Kind::unwatched});
}

TEST(MirrorRetention, RemovesMoreByLowerLimitOrByCompaction) {
    const Retention hour{.ms = hour_ms};
    EXPECT_FALSE(hour.removes_more_than(hour));
    EXPECT_FALSE(Retention().removes_more_than(hour));
    EXPECT_TRUE(hour.removes_more_than({.ms = 2 * hour_ms}));
    EXPECT_TRUE(hour.removes_more_than({.deletes = false, .compacts = true, .ms = 1}));
    for (const Retention& other : {Retention{.bytes = 10}, Retention{.deletes = false, .compacts = true}})
        EXPECT_TRUE(other.removes_more_than(hour));
}

TEST(MirrorRetention, OnlyPolicyDeleteExplainsMissingRecords) {
    const Retention compacted{.deletes = false, .compacts = true, .ms = hour_ms, .bytes = 10};
    EXPECT_EQ(compacted.kept_from(caught_up_at), Timestamp(0));
    EXPECT_FALSE(compacted.is_full(20));
    const Retention deleting{.ms = hour_ms, .bytes = 10};
    EXPECT_EQ(deleting.kept_from(caught_up_at + hour_ms), caught_up_at);
    EXPECT_TRUE(deleting.is_full(10));
    EXPECT_FALSE(deleting.is_full(9));
}

}  // namespace
}  // namespace moldau::mirror
