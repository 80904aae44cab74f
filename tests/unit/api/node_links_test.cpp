// Links between whole nodes, on virtual time.

#include <list>

#include <gtest/gtest.h>

#include <moldau/api/api_service.h>
#include <moldau/base/log.h>
#include <moldau/net/server.h>
#include <moldau/protocol/messages/broker_registration.h>
#include <moldau/protocol/messages/describe_cluster.h>
#include <moldau/protocol/messages/incremental_alter_configs.h>

#include "../../../src/node/lifecycle/directory_format.h"
#include "call.h"
#include "support/manual_shard.h"
#include "support/memory_disk.h"
#include "support/memory_transport.h"

namespace moldau::api {
namespace {

using namespace std::chrono_literals;
using protocol::ErrorCode;
using runtime::Task;

/// A node with its listeners. Rejects the APIs in `rejections`.
struct LinkedNode final : net::Service {
    LinkedNode(const runtime::World& world, const node::NodeOptions& options)
        : node(world, options), services(node, world.shards, authorizer), server(world, {this}, {}) {}

    void serve(net::Request request, runtime::Handler<net::Response> done) override {
        if (const auto rejection = rejections.find(request.api_key); rejection != rejections.end())
            return std::move(done)(refuse(request, {rejection->second, ""}));
        services.on_shard(0).serve(std::move(request), std::move(done));
    }
    bool may_overlap(std::int16_t) const override { return false; }

    Task<void> start() {
        EXPECT_TRUE(co_await node.start());
        for (const auto& endpoints : {node.options().advertised, node.options().controller_endpoints})
            for (const auto& each : endpoints) EXPECT_TRUE(server.listen(each.name, {each.host, each.port}));
        server.accept();
        joined = co_await node.join();
    }
    Task<bool> stop(runtime::TimePoint deadline) {
        const bool clean = co_await node.stop();
        co_await server.stop(deadline);
        co_return clean;
    }

    AllowAll authorizer;
    node::Node node;
    ApiServices services;
    net::Server server;
    std::map<std::int16_t, ErrorCode> rejections;
    std::optional<Result<>> joined;
};

struct NodeLinksTest : testing::Test {
    static constexpr const char* cluster = "AAAAAAAAAAAAAAAAAAAAAw";

    void SetUp() override {
        log::set_sink([this](log::Level, std::string_view line) { lines.emplace_back(line); }, log::Level::info);
    }
    void TearDown() override {
        for (LinkedNode& each : nodes) each.node.interrupt();
        for (LinkedNode& each : nodes) {
            wait_for(each.joined);
            run(each.stop(shard.now()));
        }
        advance(1s);
        log::set_sink([](log::Level, std::string_view) {}, log::Level::info);
    }

    /// Starts a broker. It asks `bootstrap` for the controller, or is the only controller itself if that is empty.
    LinkedNode& start(int id, const std::string& host, const std::string& bootstrap = "",
                      const char* cluster_id = cluster) {
        node::NodeOptions options;
        options.id = NodeId(id);
        options.metadata_dir = "/" + host;
        options.advertised = {{"PLAINTEXT", host, 9092, 0}};
        options.is_controller = bootstrap.empty();
        if (options.is_controller) {
            options.controller_endpoints = {{"CONTROLLER", host, 9093, 0}};
        } else {
            options.bootstrap_servers = {{"CONTROLLER", bootstrap, 9093, 0}};
        }
        EXPECT_TRUE(node::format_if_empty(disk, options.metadata_dir,
                                          {cluster_id, options.id, shard.random().uuid(), shard.clock().wall_time()},
                                          options.controller_endpoints));
        LinkedNode& started = nodes.emplace_front(runtime::World{disk, transport, shards}, options);
        runtime::spawn(shard, started.start());
        advance(10ms);
        return started;
    }

    void advance(runtime::Duration time) {
        for (const auto end = shard.now() + time; shard.now() < end;) {
            shard.advance(10ms);
            while (shard.run_ready() || disk.run_blocking_work()) continue;
        }
    }
    template <class T>
    bool wait_for(const std::optional<T>& result) {
        for (const auto end = shard.now() + 60s; !result && shard.now() < end;) advance(10ms);
        return result.has_value();
    }
    template <class T>
    T run(Task<T> task) {
        std::optional<T> result;
        runtime::spawn(shard, [](Task<T> awaited, std::optional<T>& into) -> Task<void> {
            into.emplace(co_await std::move(awaited));
        }(std::move(task), result));
        wait_for(result);
        return std::move(result).value();
    }
    void expect_join(const LinkedNode& node) {
        ASSERT_TRUE(wait_for(node.joined));
        EXPECT_TRUE(*node.joined) << node.joined->error().message;
    }

    /// Returns a channel to node 1 under the name "one".
    net::Channel channel_to(net::NodeRole role) {
        const std::uint16_t port = role == net::NodeRole::broker ? 9092 : 9093;
        return {transport, shard, remote_nodes, {role, NodeId(1), {"one", port}}};
    }
    /// Returns whether a request gets a response within `time`.
    bool responds(net::Channel& channel, runtime::Duration time = 2s) {
        const protocol::DescribeClusterRequest request;
        for (const auto end = shard.now() + time; shard.now() < end;)
            if (run(channel.call(request, shard.now() + 1s))) return true;
        return false;
    }

    runtime::MemoryDisk disk;
    runtime::MemoryTransport transport;
    runtime::ManualShard shard;
    std::array<runtime::Shard*, 1> shards{&shard};
    std::shared_ptr<net::RemoteNodes> remote_nodes = std::make_shared<net::RemoteNodes>(cluster);
    std::list<LinkedNode> nodes;
    std::vector<std::string> lines;
};

TEST_F(NodeLinksTest, ChannelSkipsOtherNodesAndOtherClusters) {
    start(1, "right");
    start(2, "other-node");
    start(1, "other-cluster", "", "BBBBBBBBBBBBBBBBBBBBBw");
    for (const net::NodeRole role : {net::NodeRole::broker, net::NodeRole::controller}) {
        net::Channel channel = channel_to(role);
        transport.names["one"] = {"other-node", "other-cluster"};
        EXPECT_FALSE(responds(channel));
        transport.names["one"].emplace_back("right");
        EXPECT_TRUE(responds(channel, 4s));
    }
    EXPECT_EQ(std::ranges::count(lines,
                                 "controller 1 at one:9093 cannot be reached: another node listens at other-node:9093"),
              1);
}

TEST_F(NodeLinksTest, UnverifiedPeerIsResolvedAgain) {
    start(1, "right").rejections[protocol::DescribeClusterRequest::api_key] = ErrorCode::cluster_authorization_failed;
    transport.names["one"] = {"right"};
    net::Channel verified = channel_to(net::NodeRole::broker);
    net::Channel unverified = channel_to(net::NodeRole::controller);
    for (const int lookups : {2, 3}) {
        EXPECT_TRUE(responds(verified) && responds(unverified));
        EXPECT_EQ(transport.lookups, lookups);
        advance(6s);
    }
}

TEST_F(NodeLinksTest, VanishedNameBacksOffAndIsLoggedOnceForAllChannels) {
    transport.names["one"] = {};
    net::Channel first = channel_to(net::NodeRole::broker);
    net::Channel second = channel_to(net::NodeRole::broker);
    EXPECT_FALSE(responds(first, 10s));
    EXPECT_LT(transport.lookups, 20);
    EXPECT_FALSE(responds(second));
    start(1, "right");
    transport.names["one"] = {"right"};
    EXPECT_TRUE(responds(first) && responds(second));
    EXPECT_EQ(std::ranges::count(lines, "broker 1 at one:9092 cannot be reached: host not found"), 1);
    EXPECT_EQ(std::ranges::count(lines, "broker 1 at one:9092 can be reached again"), 1);
}

TEST_F(NodeLinksTest, BrokerWithOneBootstrapServerWaitsForController) {
    const LinkedNode& broker = start(2, "broker", "controller");
    advance(70s);
    start(1, "controller");
    expect_join(broker);
}

// Kafka's controller checks the features only once the last session has ended.
TEST_F(NodeLinksTest, BrokerRetriesUnsupportedFeaturesAfterDuplicateRegistration) {
    auto& rejections = start(1, "controller").rejections;
    rejections[protocol::BrokerRegistrationRequest::api_key] = ErrorCode::duplicate_broker_registration;
    const LinkedNode& broker = start(2, "broker", "controller");
    advance(9s);
    rejections[protocol::BrokerRegistrationRequest::api_key] = ErrorCode::unsupported_version;
    advance(1s);
    EXPECT_FALSE(broker.joined);
    rejections.clear();
    expect_join(broker);
}

TEST_F(NodeLinksTest, BrokerGivesUpIfFeaturesStayUnsupported) {
    start(1, "controller").rejections[protocol::BrokerRegistrationRequest::api_key] = ErrorCode::unsupported_version;
    const LinkedNode& broker = start(2, "broker", "controller");
    ASSERT_TRUE(wait_for(broker.joined));
    EXPECT_FALSE(*broker.joined);
}

TEST_F(NodeLinksTest, BrokerCatchesUpWithMoreMetadataThanArrivesInOneRequestTimeout) {
    LinkedNode& controller = start(1, "controller");
    expect_join(controller);
    protocol::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = static_cast<std::int8_t>(metadata::ResourceType::broker);
    auto& setting = resource.configs.emplace_back();
    setting.name = "ballast";
    for (int i = 0; i < 100; ++i) {
        setting.value = protocol::Text(std::string(30'000, 'x') + std::to_string(i));
        ASSERT_EQ(run(controller.node.controller().ask(shard, request, 5s)).value().responses.at(0).error_code,
                  ErrorCode::none);
    }
    transport.time_per_byte = 1us;
    const runtime::TimePoint started_at = shard.now();
    expect_join(start(2, "broker", "controller"));
    EXPECT_GT(shard.now() - started_at, 3s);
}

}  // namespace
}  // namespace moldau::api
