// Which server.properties describe a node that runs, and what the others are told.

#include <gtest/gtest.h>

#include <moldau/config/supported.h>
#include <moldau/metadata/configs.h>

namespace moldau::metadata {
namespace {

/// A broker and controller among three.
const Properties both_roles{{"node.id", "1"},
                            {"process.roles", "broker,controller"},
                            {"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"},
                            {"controller.listener.names", "CONTROLLER"},
                            {"controller.quorum.bootstrap.servers", "a:9093,b:9093,c:9093"},
                            {"log.dirs", "/data"}};

Properties with(const Properties& base, const Properties& changes) {
    Properties properties = changes;
    properties.insert(base.begin(), base.end());
    return properties;
}

const Properties broker_alone = with(both_roles, {{"process.roles", "broker"}, {"listeners", "PLAINTEXT://:9092"}});
const Properties controller_alone =
    with(both_roles, {{"process.roles", "controller"}, {"listeners", "CONTROLLER://:9093"}});

/// As a start reads them.
Result<Supported> checked(Properties properties) {
    const PropertiesReview review = review_properties(properties);
    if (!review.errors.empty()) return fail(Errc::invalid, review.errors.front());
    normalise(properties);
    return check_supported(properties);
}

Supported supported(const Properties& properties) {
    auto result = checked(properties);
    EXPECT_TRUE(result) << result.error().message;
    return result.value_or(Supported{});
}

std::string refusal(const Properties& properties) {
    const auto result = checked(properties);
    return result ? "" : result.error().message;
}

TEST(Supported, NodeMayBeBrokerControllerOrBoth) {
    const auto roles = [](const Properties& properties) {
        const Supported node = supported(properties);
        return std::pair(node.is_broker, node.is_controller);
    };
    EXPECT_EQ(roles(both_roles), std::pair(true, true));
    EXPECT_EQ(roles(with(both_roles, {{"process.roles", " controller , broker "}})), std::pair(true, true));
    EXPECT_EQ(roles(broker_alone), std::pair(true, false));
    EXPECT_EQ(roles(controller_alone), std::pair(false, true));
}

TEST(Supported, RolesInOtherCaseAreRefusedWithThoseThatThereAre) {
    EXPECT_EQ(refusal(with(both_roles, {{"process.roles", "Broker,Controller"}})),
              "Invalid value Broker for configuration process.roles: String must be one of: broker, controller");
}

TEST(Supported, ControllersAreReachedOverTheFirstListenerNamed) {
    const Supported node =
        supported(with(controller_alone, {{"listeners", "inner://:9093,outer://:9094"},
                                          {"controller.listener.names", "Inner,outer"},
                                          {"listener.security.protocol.map", "INNER:PLAINTEXT,OUTER:PLAINTEXT"},
                                          {"controller.quorum.voters", "1@a:9093,2@b:9093"}}));
    EXPECT_EQ(node.controller_listener, "INNER");
    EXPECT_EQ(node.static_voters.at(NodeId(2)).name, "INNER");
    ASSERT_EQ(node.bootstrap_servers.size(), 3U);
    EXPECT_EQ(node.bootstrap_servers.front().name, "INNER");
    EXPECT_EQ(node.inter_broker_listener, "");
}

TEST(Supported, StaticVotersIncludeEachControllerAndNoBroker) {
    const Properties voters{{"controller.quorum.voters", "1@a:9093,2@b:9093,3@c:9093"}};
    const Properties others{{"controller.quorum.voters", "2@b:9093,3@c:9093"}};
    EXPECT_EQ(supported(with(controller_alone, voters)).static_voters.size(), 3U);
    EXPECT_EQ(supported(with(broker_alone, others)).static_voters.size(), 2U);
    EXPECT_EQ(refusal(with(controller_alone, others)),
              "controller.quorum.voters=2@b:9093,3@c:9093: node 1 is a controller and must be one of them; add it, or "
              "correct node.id");
    EXPECT_EQ(refusal(with(broker_alone, voters)),
              "controller.quorum.voters=1@a:9093,2@b:9093,3@c:9093: node 1 is listed, but its process.roles is broker; "
              "add controller to process.roles, or correct node.id");
}

TEST(Supported, BrokerMustKnowSomeController) {
    Properties alone = broker_alone;
    alone.erase("controller.quorum.bootstrap.servers");
    EXPECT_TRUE(refusal(alone).starts_with("controller.quorum.bootstrap.servers is not set")) << refusal(alone);
    EXPECT_EQ(refusal(with(alone, {{"controller.quorum.voters", "2@b:9093"}})), "");
    Properties single = both_roles;
    single.erase("controller.quorum.bootstrap.servers");
    EXPECT_EQ(refusal(single), "");
}

TEST(Supported, ListenersFitTheRoles) {
    EXPECT_EQ(refusal(with(broker_alone, {{"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"}})),
              "listeners: CONTROLLER is the controllers' listener, but process.roles=broker makes this node no "
              "controller; remove it from listeners");
    EXPECT_EQ(refusal(with(controller_alone, {{"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"}})),
              "listeners: PLAINTEXT is for clients, but process.roles=controller makes this node no broker; remove it, "
              "or add broker to process.roles");
    EXPECT_TRUE(refusal(with(both_roles, {{"listeners", "CONTROLLER://:9093"}})).contains("has none for clients"));
    EXPECT_TRUE(refusal(with(both_roles, {{"listeners", "PLAINTEXT://:9092"}})).contains("no listener CONTROLLER"));
    Properties nameless = broker_alone;
    nameless.erase("controller.listener.names");
    EXPECT_TRUE(refusal(nameless).starts_with("controller.listener.names is not set")) << refusal(nameless);
}

TEST(Supported, BrokersReachEachOtherOverTheListenerNamedOrPlaintextOrTheFirst) {
    const auto inter_broker = [](const std::string& listeners, const Properties& more = {}) {
        Properties properties =
            with(broker_alone, {{"listeners", listeners},
                                {"listener.security.protocol.map",
                                 "IN:PLAINTEXT,OUT:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"}});
        return supported(with(properties, more)).inter_broker_listener;
    };
    EXPECT_EQ(inter_broker("OUT://:9094,IN://:9092", {{"inter.broker.listener.name", "in"}}), "IN");
    EXPECT_EQ(inter_broker("OUT://:9094,PLAINTEXT://:9092"), "PLAINTEXT");
    EXPECT_EQ(inter_broker("OUT://:9094,IN://:9092"), "OUT");
    EXPECT_EQ(
        refusal(with(both_roles, {{"inter.broker.listener.name", "controller"}})),
        "inter.broker.listener.name=CONTROLLER: listeners has no listener CONTROLLER for brokers; add it, or name "
        "another");
}

TEST(Supported, ProtocolOfTheControllersIsCheckedOnBrokersToo) {
    const std::string told =
        refusal(with(broker_alone, {{"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:TLS"}}));
    EXPECT_EQ(told, "listener.security.protocol.map: TLS is none of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL");
}

TEST(Supported, EveryReasonIsToldAtOnce) {
    Properties wrong = with(
        both_roles,
        {{"controller.quorum.voters", "1@a"}, {"authorizer.class.name", "Some"}, {"listeners", "CONTROLLER://:9093"}});
    normalise(wrong);
    EXPECT_EQ(unsupported_settings(wrong).size(), 3U);
}

}  // namespace
}  // namespace moldau::metadata
