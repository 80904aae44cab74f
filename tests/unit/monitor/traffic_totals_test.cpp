#include "traffic_totals.h"

#include <gtest/gtest.h>

namespace moldau::monitor {
namespace {

constexpr TopicId orders_id = Uuid::from_halves(7, 1);

TEST(TrafficTotals, KeepsTheTrafficOfADestroyedReplica) {
    TrafficTotals totals;
    const auto staying = std::make_shared<int>();
    auto leaving = std::make_shared<int>();
    totals.update(orders_id, staying, {.received_bytes = 10});
    totals.update(orders_id, leaving, {.received_bytes = 5});
    leaving = std::make_shared<int>();  // reopened, so it counts from zero
    totals.update(orders_id, leaving, {.received_bytes = 1});
    totals.forget_destroyed();
    EXPECT_EQ(totals.of_topic(orders_id).received_bytes, 16U);
}

TEST(TrafficTotals, IgnoresTheOlderValuesOfASlowScrape) {
    TrafficTotals totals;
    const auto replica = std::make_shared<int>();
    for (const std::uint64_t requests : {10U, 7U, 12U}) totals.update(orders_id, replica, {.fetch_requests = requests});
    EXPECT_EQ(totals.of_topic(orders_id).fetch_requests, 12U);
}

TEST(TrafficTotals, ForgetsATopicWithItsLastReplica) {
    TrafficTotals totals;
    totals.update(orders_id, std::make_shared<int>(), {.sent_bytes = 3});
    totals.forget_destroyed();
    EXPECT_EQ(totals.of_topic(orders_id).sent_bytes, 0U);
    EXPECT_EQ(totals.of_all_topics().sent_bytes, 3U);
}

}  // namespace
}  // namespace moldau::monitor
