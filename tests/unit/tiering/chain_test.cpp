#include <random>

#include <gtest/gtest.h>

#include <moldau/tiering/chain.h>

#include "copies.h"

namespace moldau::tiering {
namespace {

using Ranges = std::vector<std::pair<std::int64_t, std::int64_t>>;

class ChainTest : public testing::Test {
 protected:
    void add(const Epochs& epochs, std::int64_t end, SegmentState state = SegmentState::copy_finished) {
        copies.segments.push_back(std::make_shared<const RemoteSegment>(copy_of(epochs, end, state)));
    }
    Chain chain(Agreement agreement = Agreement::whole) const {
        return chain_of(copies, {history, log_start, Offset(100)}, agreement);
    }
    Ranges links(Agreement agreement) const {
        Ranges ranges;
        for (const Link& link : chain(agreement)) ranges.emplace_back(link.start.value(), link.end.value());
        return ranges;
    }
    Ranges obsolete(std::int32_t epoch) const {
        Ranges ranges;
        for (const SegmentPtr& each : obsolete_copies(copies, chain(), log_start, LeaderEpoch(epoch)))
            ranges.emplace_back(each->name.start.value(), each->end.value());
        return ranges;
    }

    storage::LeaderEpochCache history = history_of({{0, 0}, {2, 25}});
    Offset log_start{0};
    Copies copies;
};

TEST_F(ChainTest, OverlappingCopiesServeEachOffsetOnce) {
    add({{0, 0}}, 10);
    add({{0, 5}}, 20);
    add({{0, 10}}, 15);
    add({{2, 30}}, 40);
    EXPECT_EQ(links(Agreement::whole), (Ranges{{0, 10}, {10, 20}, {30, 40}}));
    EXPECT_EQ(covered_end(chain(), Offset(3)), Offset(20));
    EXPECT_EQ(covered_end(chain(), Offset(22)), Offset(22));
}

TEST_F(ChainTest, CopyOfAnotherHistoryServesOnlyTheCommonPartAndReplacesNothing) {
    add({{0, 20}}, 30);
    add({{1, 30}}, 40);
    EXPECT_EQ(links(Agreement::prefix), (Ranges{{20, 25}}));
    EXPECT_EQ(links(Agreement::whole), Ranges());
}

TEST_F(ChainTest, UnfinishedCopyStaysUntilOthersCoverIt) {
    add({{0, 0}}, 10);
    add({{0, 5}}, 20, SegmentState::copy_started);
    EXPECT_EQ(links(Agreement::prefix), (Ranges{{0, 10}}));
    EXPECT_EQ(obsolete(2), Ranges());
    add({{0, 10}}, 22);
    EXPECT_EQ(obsolete(2), (Ranges{{5, 20}}));
}

TEST_F(ChainTest, FormerLeaderKeepsTheCopiesOfItsSuccessor) {
    add({{0, 0}}, 25);
    add({{2, 25}}, 30);
    add({{2, 30}}, 40);
    log_start = Offset(35);
    EXPECT_EQ(obsolete(1), (Ranges{{0, 25}}));
    EXPECT_EQ(obsolete(2), (Ranges{{0, 25}, {25, 30}}));
}

TEST_F(ChainTest, RetentionCountsAnOffsetOnce) {
    add({{0, 0}}, 10);
    add({{0, 0}}, 9);
    add({{0, 10}}, 20);
    EXPECT_EQ(expired_end(chain(), 50, {.bytes = 151}, Timestamp(0)), Offset(0));
    EXPECT_EQ(expired_end(chain(), 50, {.bytes = 150}, Timestamp(0)), Offset(10));
    EXPECT_EQ(expired_end(chain(), 50, {.ms = 5}, Timestamp(14)), Offset(0));
    EXPECT_EQ(expired_end(chain(), 50, {.ms = 5}, Timestamp(15)), Offset(10));
    EXPECT_EQ(expired_end(chain(), 50, {.ms = 5, .held_from = Offset(9)}, Timestamp(15)), Offset(0));
    EXPECT_EQ(expired_end(chain(), 50, {.ms = 5, .held_from = Offset(10)}, Timestamp(15)), Offset(10));
    EXPECT_EQ(expired_end(chain(), 50, {.bytes = 150, .held_from = Offset(0)}, Timestamp(0)), Offset(10));
}

TEST_F(ChainTest, LogStartPassesDeletedCopiesButNoGap) {
    add({{0, 10}}, 20);
    EXPECT_EQ(start_after_deletions(copies, chain(), log_start, Offset(20)), Offset(0));
    copies.deleted_end = Offset(15);
    EXPECT_EQ(start_after_deletions(copies, chain(), log_start, Offset(20)), Offset(10));
}

TEST_F(ChainTest, EveryLinkHasTheEpochsOfTheHistory) {
    std::mt19937 random(1);  // NOLINT(*-msc32-c,*-msc51-cpp,bugprone-random-generator-seed): the same cases each time.
    const auto draw = [&random](std::int64_t low, std::int64_t high) {
        return std::uniform_int_distribution(low, high)(random);
    };
    for (int round = 0; round < 500; ++round) {
        copies = {};
        for (int count = 0; count < 8; ++count) {
            // Each has left the history at some offset.
            storage::LeaderEpochCache own = history_of({{0, 0}, {draw(1, 2) == 1 ? 1 : 2, 25}});
            own.assign(LeaderEpoch(3), Offset(draw(30, 200)));
            const std::int64_t start = draw(0, 90);
            const std::int64_t end = start + draw(1, 30);
            static_cast<void>(own.truncate_from_end(Offset(end)));
            static_cast<void>(own.truncate_from_start(Offset(start)));
            Epochs epochs;
            for (const auto& [epoch, first] : own.entries()) epochs.emplace_back(epoch.value(), first.value());
            add(epochs, end);
        }
        Offset next(0);
        for (const Link& link : chain(Agreement::prefix)) {
            ASSERT_LE(next, link.start);
            for (next = link.start; next < link.end; next = next + 1) {
                const auto later =
                    std::ranges::upper_bound(link.segment->epochs, next, {}, &storage::EpochStart::start_offset);
                ASSERT_EQ(std::prev(later)->epoch, history.epoch_of(next));
            }
        }
    }
}

}  // namespace
}  // namespace moldau::tiering
