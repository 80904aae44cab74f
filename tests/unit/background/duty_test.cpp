#include <gtest/gtest.h>

#include <moldau/background/duty.h>

namespace moldau::background {
namespace {

TEST(Duty, BelongsToTheLowestActiveBrokerWithTheFeature) {
    metadata::Image image;
    EXPECT_FALSE(has_duty(image, NodeId(1)));
    for (int id = 1; id <= 5; ++id) {
        metadata::BrokerRegistration broker;
        broker.fenced = id == 1;
        broker.in_controlled_shutdown = id == 2;
        if (id != 3) broker.features.push_back({"some.feature", 0, 1});
        image.brokers.set(NodeId(id), broker);
    }
    for (int id = 1; id <= 5; ++id) {
        EXPECT_EQ(has_duty(image, NodeId(id)), id == 3);
        EXPECT_EQ(has_duty(image, NodeId(id), "some.feature"), id == 4);
        EXPECT_FALSE(has_duty(image, NodeId(id), "other.feature"));
    }
}

}  // namespace
}  // namespace moldau::background
