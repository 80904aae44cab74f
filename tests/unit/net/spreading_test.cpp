#include "spreading.h"

#include <cstdint>

#include <gtest/gtest.h>

namespace moldau::net {
namespace {

using Loads = std::vector<ShardLoad>;
using Orders = std::vector<MoveOrder>;

TEST(Spreading, ALightLoadUsesNoSpareShard) {
    Spreading spreading(2, 2);
    EXPECT_EQ(spreading.plan(Loads{{0.7, 100}, {0.7, 100}}), Orders(2));
    EXPECT_EQ(spreading.used_shards(), 2U);
}

TEST(Spreading, EachFullShardGivesHalfOfItsConnectionsToASpareOne) {
    Spreading spreading(2, 4);
    const Orders orders = spreading.plan(Loads{{1.0, 100}, {1.0, 10}});
    EXPECT_EQ(orders.at(0), (MoveOrder{2, 50}));
    EXPECT_GE(orders.at(1).to, 2U);
    EXPECT_GE(orders.at(1).count, 2U);
}

TEST(Spreading, AShardInUseWithRoomGoesBeforeASpareOne) {
    Spreading spreading(2, 2);
    EXPECT_EQ(spreading.plan(Loads{{1.0, 8}, {0.0, 1}}), (Orders{{1, 4}, {}}));
    EXPECT_EQ(spreading.used_shards(), 2U);
}

TEST(Spreading, ASingleHeavyConnectionMovesOnlyOnce) {
    Spreading spreading(1, 3);
    EXPECT_EQ(spreading.plan(Loads{{1.0, 1}}), (Orders{{1, 1}, {}}));
    EXPECT_EQ(spreading.plan(Loads{{0.9, 0}, {0.9, 1}}), Orders(2));
    EXPECT_EQ(spreading.used_shards(), 2U);
}

TEST(Spreading, NothingMovesBetweenFullShards) {
    Spreading spreading(1, 1);
    spreading.plan(Loads{{1.0, 100}});
    EXPECT_EQ(spreading.plan(Loads{{1.0, 50}, {0.9, 50}}), Orders(2));
}

TEST(Spreading, ASpareShardIsGivenUpOnlyAfterALongCalm) {
    Spreading spreading(1, 1);
    spreading.plan(Loads{{1.0, 100}});
    const Loads calm = {{0.2, 50}, {0.2, 50}};
    for (unsigned i = 1; i < Spreading::calm_rounds; ++i) ASSERT_EQ(spreading.plan(calm), Orders(2));
    ASSERT_EQ(spreading.plan(Loads{{0.4, 50}, {0.4, 50}}), Orders(2));
    for (unsigned i = 1; i < Spreading::calm_rounds; ++i) ASSERT_EQ(spreading.plan(calm), Orders(2));
    EXPECT_EQ(spreading.plan(calm), (Orders{{}, {0, SIZE_MAX}}));
    EXPECT_EQ(spreading.used_shards(), 1U);
}

}  // namespace
}  // namespace moldau::net
