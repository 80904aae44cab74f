#include <gtest/gtest.h>

#include <moldau/telemetry/instances.h>

namespace moldau::telemetry {
namespace {

using protocol::ErrorCode;

class InstancesTest : public testing::Test {
 protected:
    void subscribe(const std::string& name, const std::map<std::string, std::string>& settings) {
        metadata::ConfigMap map;
        for (const auto& [key, value] : settings) map.set(key, value);
        image_.configs.set({metadata::ResourceType::client_metrics, name}, map);
    }
    Admission get(std::int64_t now_ms) { return instances_.get(image_, client_, now_ms); }
    ErrorCode push(const Push& push, std::int64_t now_ms) {
        return instances_.push(image_, client_, push, now_ms).error;
    }

    metadata::Image image_;
    Instances instances_;
    Client client_{.instance = Uuid::from_halves(1, 2), .id = "shop-1", .software_name = "java", .port = 4711};
};

TEST_F(InstancesTest, ClientGetsTheUnionOfMatchingSubscriptions) {
    subscribe(
        "a",
        {{"metrics", "x.,y."}, {"interval.ms", "2000"}, {"match", "client_id=shop-.*, client_source_port = 4711"}});
    subscribe("b", {{"metrics", "w.,x."}, {"interval.ms", "3600000"}});
    subscribe("partial match", {{"metrics", "*"}, {"interval.ms", "100"}, {"match", "client_id=shop"}});
    subscribe("one of two", {{"metrics", "*"}, {"match", "client_id=shop-1,client_software_name=go"}});
    subscribe("invalid", {{"metrics", "*"}, {"match", "client_id=("}});
    const Subscription subscription = get(0).subscription;
    EXPECT_EQ(subscription.prefixes, (std::vector<std::string>{"w.", "x.", "y."}));
    EXPECT_EQ(subscription.interval_ms, 2000);
    subscribe("all", {{"metrics", "*"}});
    EXPECT_EQ(get(1).subscription.prefixes, std::vector<std::string>{"*"});
}

TEST(Match, InvalidEntryIsNamed) {
    EXPECT_TRUE(check_match(""));
    for (const char* entry : {"client_id", "client_id=", "client_id=a=b", "id=a", "client_id=("}) {
        const Result<> checked = check_match(entry);
        ASSERT_FALSE(checked) << entry;
        EXPECT_TRUE(checked.error().message.contains(entry));
    }
}

TEST_F(InstancesTest, EarlyRequestsAreThrottled) {
    subscribe("a", {{"metrics", "*"}, {"interval.ms", "1000"}});
    const std::int32_t id = get(0).subscription_id;
    EXPECT_EQ(get(1).error, ErrorCode::throttling_quota_exceeded);
    EXPECT_EQ(push({id}, 2), ErrorCode::none);
    EXPECT_EQ(push({id}, 1001), ErrorCode::throttling_quota_exceeded);
    EXPECT_EQ(push({id}, 1002), ErrorCode::none);
    EXPECT_EQ(push({.subscription_id = id, .is_terminating = true}, 1003), ErrorCode::none);
    EXPECT_EQ(push({id}, 9000), ErrorCode::invalid_request);
}

TEST_F(InstancesTest, ChangedSubscriptionSendsTheClientBackAtOnce) {
    const std::int32_t id = get(0).subscription_id;
    subscribe("a", {{"metrics", "*"}, {"interval.ms", "1000"}});
    EXPECT_EQ(push({id}, 1), ErrorCode::unknown_subscription_id);
    const Admission again = get(2);
    EXPECT_EQ(again.error, ErrorCode::none);
    EXPECT_EQ(push({.subscription_id = again.subscription_id, .compression = 9}, 1001),
              ErrorCode::unsupported_compression_type);
    EXPECT_EQ(push({.subscription_id = again.subscription_id, .is_too_large = true}, 2001),
              ErrorCode::telemetry_too_large);
    EXPECT_EQ(Instances().push(image_, client_, {again.subscription_id}, 0).error, ErrorCode::none)
        << "after a restart";
}

TEST_F(InstancesTest, InstancesAreBoundedAndExpire) {
    for (std::uint64_t i = 0; i < max_instances + 10; ++i) {
        client_.instance = Uuid::from_halves(1, i);
        get(0);
    }
    EXPECT_EQ(instances_.size(), max_instances);
    get(lifetime_ms({}));
    EXPECT_EQ(instances_.size(), 1U);
}

}  // namespace
}  // namespace moldau::telemetry
