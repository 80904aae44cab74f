#include "kafka/recent_growth.h"

#include <cmath>

#include <gtest/gtest.h>

namespace moldau::monitor {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class RecentGrowthTest : public testing::Test {
 protected:
    RecentGrowth scrape_at(seconds uptime) {
        const auto snapshot = std::make_shared<metrics::Snapshot>();
        snapshot->add(shard, 0);
        return history.add({uptime, snapshot});
    }

    double login_rate_at(seconds uptime) {
        const RecentGrowth growth = scrape_at(uptime);
        return growth.per_second(growth.of("moldau_logins_total").front());
    }

    std::vector<std::uint64_t> flushes_at(seconds uptime) {
        return scrape_at(uptime).of("moldau_flush_duration_seconds");
    }

    metrics::ShardMetrics shard;
    SnapshotHistory history;
};

TEST_F(RecentGrowthTest, FirstScrapeCoversTheUptime) {
    shard.logins.add(500);
    EXPECT_EQ(login_rate_at(seconds(100)), 5);
}

TEST_F(RecentGrowthTest, RareScrapesCoverTheirInterval) {
    shard.logins.add(500);
    scrape_at(seconds(100));
    shard.logins.add(120);
    EXPECT_EQ(login_rate_at(seconds(160)), 2);
}

TEST_F(RecentGrowthTest, FrequentScrapesDoNotShortenTheWindow) {
    for (int second = 1; second <= 100; ++second) scrape_at(seconds(second));
    shard.logins.add(60);
    for (int second = 101; second < 130; ++second) scrape_at(seconds(second));
    EXPECT_EQ(login_rate_at(seconds(130)), 2);
    EXPECT_EQ(login_rate_at(seconds(135)), 0);
}

TEST_F(RecentGrowthTest, MeanAndQuantilesLeaveOutOldEvents) {
    shard.flushes.record(seconds(3));
    scrape_at(seconds(10));
    for (int i = 0; i < 4; ++i) shard.flushes.record(milliseconds(6));  // in the bucket from 5 to 10 ms
    shard.flushes.record(milliseconds(76));                             // from 50 to 100 ms
    const auto flushes = flushes_at(seconds(40));
    EXPECT_DOUBLE_EQ(mean_ms(flushes), 20);
    EXPECT_DOUBLE_EQ(quantile_ms(flushes, 0.4), 7.5);
    EXPECT_DOUBLE_EQ(quantile_ms(flushes, 0.9), 75);
}

TEST_F(RecentGrowthTest, QuantileEndsAtTheLargestBound) {
    shard.flushes.record(seconds(60));
    EXPECT_DOUBLE_EQ(quantile_ms(flushes_at(seconds(70)), 0.5), 10'000);
}

TEST_F(RecentGrowthTest, WindowWithoutEventsHasNoMeanAndNoQuantile) {
    const auto flushes = flushes_at(seconds(10));
    EXPECT_TRUE(std::isnan(mean_ms(flushes)));
    EXPECT_TRUE(std::isnan(quantile_ms(flushes, 0.99)));
}

}  // namespace
}  // namespace moldau::monitor
