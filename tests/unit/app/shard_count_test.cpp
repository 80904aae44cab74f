#include "shard_count.h"

#include <array>

#include <gtest/gtest.h>

namespace moldau::app {
namespace {

TEST(ShardCount, DefaultIsHalfTheProcessorsAndAtMostEight) {
    EXPECT_EQ(shard_count(std::nullopt, 1), 1U);
    EXPECT_EQ(shard_count(std::nullopt, 4), 2U);
    EXPECT_EQ(shard_count(std::nullopt, 64), 8U);
}

TEST(ShardCount, SettingWinsAndZeroMeansAllProcessors) {
    EXPECT_EQ(shard_count(16, 2), 16U);
    EXPECT_EQ(shard_count(0, 64), 64U);
}

TEST(ShardCount, SpareShardsFillTheOtherProcessorsUnlessThereIsASetting) {
    EXPECT_EQ(spare_shard_count(std::nullopt, 1), 0U);
    EXPECT_EQ(spare_shard_count(std::nullopt, 5), 3U);
    EXPECT_EQ(spare_shard_count(std::nullopt, 64), 24U);
    EXPECT_EQ(spare_shard_count(2, 64), 0U);
}

TEST(ShardCount, MoreAreAdvisedOnlyIfAllAreBusyAndProcessorsAreLeft) {
    EXPECT_TRUE(advise_on_shards(std::array{0.9, 0.8}, 3).value_or("").contains("moldau.shards=3 "));
    EXPECT_FALSE(advise_on_shards(std::array{0.9, 0.8}, 2));
    EXPECT_FALSE(advise_on_shards(std::array{1.0, 0.1}, 4));
}

TEST(ShardCount, TheAdviceCountsTheSpareShardsInUse) {
    EXPECT_FALSE(advise_on_shards(std::array{0.9, 0.9}, 4, std::array{0.9, 0.9}));
    EXPECT_TRUE(advise_on_shards(std::array{0.9}, 8, std::array{0.9, 0.6, 0.0}).value_or("").contains("shards=4 "));
}

}  // namespace
}  // namespace moldau::app
