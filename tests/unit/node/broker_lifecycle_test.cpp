#include "lifecycle/broker_lifecycle.h"

#include <gtest/gtest.h>

namespace moldau::node {
namespace {

class BrokerLifecycleTest : public testing::Test {
 protected:
    using ErrorCode = protocol::ErrorCode;
    using Registration = BrokerLifecycle::Registration;

    static runtime::TimePoint second(int count) { return runtime::TimePoint(std::chrono::seconds(count)); }
    Result<Registration> respond(ErrorCode error, int at_s) {
        protocol::BrokerRegistrationResponse response;
        response.error_code = error;
        response.broker_epoch = BrokerEpoch(7);
        return lifecycle.on_registration(response, true, second(at_s));
    }

    BrokerLifecycle lifecycle{NodeId(1), std::chrono::seconds(20)};
};

TEST_F(BrokerLifecycleTest, WaitForOldSessionLeavesTimeToReadFeatures) {
    EXPECT_EQ(respond(ErrorCode::unsupported_version, 0), Registration::awaits_features);
    EXPECT_EQ(respond(ErrorCode::duplicate_broker_registration, 1), Registration::awaits_session);
    EXPECT_EQ(respond(ErrorCode::unsupported_version, 40), Registration::awaits_features);
    EXPECT_EQ(respond(ErrorCode::none, 41), Registration::done);
    EXPECT_EQ(lifecycle.heartbeat(Offset(5)).broker_epoch, BrokerEpoch(7));
}

TEST_F(BrokerLifecycleTest, DuplicateForMoreThanTwoSessionsEndsTheStart) {
    EXPECT_TRUE(respond(ErrorCode::duplicate_broker_registration, 0));
    EXPECT_TRUE(respond(ErrorCode::duplicate_broker_registration, 49));
    const auto state = respond(ErrorCode::duplicate_broker_registration, 50);
    ASSERT_FALSE(state);
    EXPECT_EQ(state.error().code, Errc::exists);
}

TEST_F(BrokerLifecycleTest, NewControllerRestartsTheWaitForTheOldSession) {
    EXPECT_TRUE(respond(ErrorCode::duplicate_broker_registration, 0));
    lifecycle.on_new_controller();
    EXPECT_TRUE(respond(ErrorCode::duplicate_broker_registration, 50));
    EXPECT_FALSE(respond(ErrorCode::duplicate_broker_registration, 100));
}

TEST_F(BrokerLifecycleTest, ShutdownBeginsOnceAndOnlyAfterRegistration) {
    EXPECT_FALSE(lifecycle.begin_shutdown());
    ASSERT_TRUE(respond(ErrorCode::none, 0));
    EXPECT_TRUE(lifecycle.begin_shutdown());
    EXPECT_FALSE(lifecycle.begin_shutdown());
    EXPECT_TRUE(lifecycle.heartbeat(Offset(5)).want_shut_down);
}

TEST_F(BrokerLifecycleTest, LastingFullDiskAsksForFencing) {
    const metadata::Image image;
    lifecycle.begin_serving(second(0));
    EXPECT_FALSE(lifecycle.on_disk_space(true, image, second(0)));
    EXPECT_FALSE(lifecycle.heartbeat(Offset(5)).want_fence);
    EXPECT_TRUE(lifecycle.on_disk_space(true, image, second(5)));
    EXPECT_TRUE(lifecycle.heartbeat(Offset(5)).want_fence);
    EXPECT_FALSE(lifecycle.on_disk_space(false, image, second(6)));
    EXPECT_TRUE(lifecycle.on_disk_space(false, image, second(36)));
}

TEST_F(BrokerLifecycleTest, SilenceOfASessionMayMeanFencingUntilViewsCatchUp) {
    lifecycle.begin_serving(second(0));
    EXPECT_FALSE(lifecycle.may_be_fenced(second(14)));
    EXPECT_TRUE(lifecycle.may_be_fenced(second(15))) << "the lease ends before the session";
    lifecycle.on_heartbeat_response(second(30), second(30), false);
    EXPECT_TRUE(lifecycle.may_be_fenced(second(30)));
    EXPECT_FALSE(lifecycle.may_be_fenced(second(31)));
}

TEST_F(BrokerLifecycleTest, FencingEndsTheLeaseAtOnce) {
    lifecycle.begin_serving(second(0));
    lifecycle.on_heartbeat_response(second(1), second(1), true);
    EXPECT_TRUE(lifecycle.may_be_fenced(second(1)));
    EXPECT_EQ(lifecycle.renewed_at(), second(0));
    lifecycle.on_heartbeat_response(second(2), second(2), false);
    EXPECT_TRUE(lifecycle.may_be_fenced(second(2)));
    EXPECT_FALSE(lifecycle.may_be_fenced(second(3)));
}

}  // namespace
}  // namespace moldau::node
