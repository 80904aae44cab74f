#include <random>

#include <gtest/gtest.h>

#include <moldau/share/state.h>

namespace moldau::share {
namespace {

StateRange range(std::int64_t first, std::int64_t end, RecordState state, std::int16_t count) {
    return {Offset(first), Offset(end), state, count};
}

TEST(ShareKey, IsSpelledAsKafkaSpellsIt) {
    const ShareKey key{"workers", Uuid::from_halves(0, 1), PartitionIndex(7)};
    EXPECT_EQ(key.to_string(), "workers:AAAAAAAAAAAAAAAAAAAAAQ:7");
}

TEST(StateRanges, HigherCountWinsThenHigherState) {
    StateRanges ranges;
    ranges.merge(range(0, 10, RecordState::available, 2));
    ranges.merge(range(0, 4, RecordState::archived, 1));
    ranges.merge(range(4, 6, RecordState::acknowledged, 2));
    ranges.merge(range(12, 13, RecordState::archiving, 1));
    EXPECT_EQ(ranges.list(),
              (std::vector{range(0, 4, RecordState::available, 2), range(4, 6, RecordState::acknowledged, 2),
                           range(6, 10, RecordState::available, 2), range(12, 13, RecordState::archiving, 1)}));
}

TEST(StateRanges, RemovalCutsTheRangeAtTheStart) {
    StateRanges ranges;
    ranges.merge(range(0, 3, RecordState::archived, 1));
    ranges.merge(range(5, 9, RecordState::available, 1));
    ranges.remove_before(Offset(7));
    EXPECT_EQ(ranges.list(), std::vector{range(7, 9, RecordState::available, 1)});
}

TEST(StateRanges, MergeEqualsTheMaximumOfEachOffset) {
    std::mt19937 random(1);
    for (int round = 0; round < 300; ++round) {
        StateRanges ranges;
        std::map<std::int64_t, std::pair<std::int16_t, RecordState>> model;
        for (int i = 0; i < 12; ++i) {
            const auto first = static_cast<std::int64_t>(random() % 30);
            const StateRange added = range(first, first + 1 + static_cast<std::int64_t>(random() % 8),
                                           static_cast<RecordState>(random() % 5), random() % 2 == 0 ? 1 : 2);
            ranges.merge(added);
            for (std::int64_t at = first; at < added.end.value(); ++at)
                model[at] = std::max(model[at], std::pair(added.count, added.state));
        }
        std::vector<StateRange> expected;
        for (const auto& [at, value] : model) {
            if (!expected.empty() && expected.back().end == Offset(at) &&
                std::pair(expected.back().count, expected.back().state) == value) {
                ++expected.back().end;
            } else {
                expected.push_back(range(at, at + 1, value.second, value.first));
            }
        }
        ASSERT_EQ(ranges.list(), expected) << "round " << round;
    }
}

TEST(ShareLag, CountsUnfinishedOffsets) {
    EXPECT_EQ(lag_of(Offset(10), 3, Offset(20)), 7);
    EXPECT_EQ(lag_of(Offset(30), 0, Offset(20)), 0);
    EXPECT_EQ(lag_of(no_offset, 0, Offset(20)), -1);
    EXPECT_EQ(lag_of(Offset(10), unknown_count, Offset(20)), -1);
}

}  // namespace
}  // namespace moldau::share
