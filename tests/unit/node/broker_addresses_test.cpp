#include "controller/broker_addresses.h"

#include <gtest/gtest.h>

namespace moldau::node {
namespace {

class BrokerAddressesTest : public testing::Test {
 protected:
    using enum BrokerAddresses::State;

    void restart(const std::string& name = "broker") {
        addresses_.on_registration(id_, BrokerEpoch(++epoch_), {name, 9092}, now_);
    }
    void reach(const std::string& address) { addresses_.on_contact(id_, BrokerEpoch(epoch_), address, now_); }
    BrokerAddresses::State state_after(int seconds) {
        now_ += std::chrono::seconds(seconds);
        return addresses_.state_of(id_, std::chrono::seconds(60), now_);
    }
    bool has_moved() const { return addresses_.moved_brokers(std::chrono::seconds(60), now_).contains(id_); }

 private:
    BrokerAddresses addresses_;
    NodeId id_{1};
    std::int64_t epoch_ = 0;
    runtime::TimePoint now_{};
};

TEST_F(BrokerAddressesTest, SameAddressSettlesAtContact) {
    for (int run = 0; run < 2; ++run) {
        restart();
        EXPECT_EQ(state_after(0), unreached);
        EXPECT_FALSE(has_moved());
        reach("10.0.0.1");
        EXPECT_EQ(state_after(0), settled);
    }
}

TEST_F(BrokerAddressesTest, NewAddressWaitsForCachesAlsoAcrossAnotherRestart) {
    restart();
    reach("10.0.0.1");
    restart();
    EXPECT_EQ(state_after(3600), unreached);
    EXPECT_TRUE(has_moved());
    reach("10.0.0.2");
    restart();
    reach("10.0.0.2");
    EXPECT_EQ(state_after(59), moved);
    EXPECT_TRUE(has_moved());
    EXPECT_EQ(state_after(1), settled);
    EXPECT_FALSE(has_moved());
}

TEST_F(BrokerAddressesTest, NewNameIsInNoCache) {
    restart();
    reach("10.0.0.1");
    restart("renamed");
    reach("10.0.0.2");
    EXPECT_EQ(state_after(0), settled);
}

TEST_F(BrokerAddressesTest, BrokerBehindFirewallWaitsOnlyOnce) {
    restart();
    EXPECT_EQ(state_after(299), unreached);
    EXPECT_FALSE(has_moved());
    restart();
    EXPECT_EQ(state_after(1), settled);
}

}  // namespace
}  // namespace moldau::node
