// Clients cannot lock other nodes out of a listener that both use.

#include <moldau/net/request_header.h>

#include "server_fixture.h"

namespace moldau::net {
namespace {

struct SharedListenerTest : ServerTest {
    SharedListenerTest() { listener_kind = ListenerKind::inter_broker; }
    void TearDown() override {
        run(disconnect());
        ServerTest::TearDown();
    }

    Task<bool> disconnect() {
        clients.clear();
        silent.clear();
        co_return true;
    }
    /// Opens a connection that stays open. Returns whether its first request is served.
    Task<bool> is_served(std::string client_id, std::size_t bytes = 1) {
        const ClientOptions options{.client_id = std::move(client_id)};
        auto client = co_await Client::connect(transport, shard(), endpoint, options, in_time());
        clients.push_back(std::move(client).value());
        co_return co_await echoes(*clients.back(), std::string(bytes, 'x'));
    }
    void expect_one_client_beside_nodes() {
        EXPECT_TRUE(run(is_served("moldau-node")));
        EXPECT_TRUE(run(is_served("client")));
        EXPECT_FALSE(run(is_served("client")));
        EXPECT_TRUE(run(is_served("moldau-node")));
    }

    std::vector<std::unique_ptr<Client>> clients;
    std::vector<std::unique_ptr<Stream>> silent;
};

TEST_F(SharedListenerTest, NodesPassMaxConnections) {
    start({.max_connections = 1}, 2);
    expect_one_client_beside_nodes();
}

TEST_F(SharedListenerTest, NodesPassLimitPerAddress) {
    start({.max_connections_per_ip = 1}, 2);
    expect_one_client_beside_nodes();
}

TEST_F(SharedListenerTest, BannedAddressIsRejectedAsNodeToo) {
    start({.max_connections_per_ip = 0});
    EXPECT_FALSE(run(is_served("moldau-node")));
}

TEST_F(SharedListenerTest, ListenerOfClientsMakesNoException) {
    listener_kind = ListenerKind::clients_only;
    start({.max_connections = 0});
    EXPECT_FALSE(run(is_served("moldau-node")));
}

TEST_F(SharedListenerTest, NodesHaveALimitOfTheirOwn) {
    start({.max_connections = 0, .max_node_connections = 1});
    EXPECT_TRUE(run(is_served("moldau-node")));
    run(is_served("moldau-node"));
    EXPECT_TRUE(run(eventually([this] { return !clients.back()->is_open(); })));
}

TEST_F(SharedListenerTest, SilentClientsBeyondLimitMakeRoomAndTimeOut) {
    start({.max_connections = 0, .max_trial_connections = 2});
    for (int i = 0; i < 5; ++i) silent.push_back(run(connect_stream()));
    EXPECT_TRUE(run(is_served("moldau-node")));
    for (const auto& stream : silent) EXPECT_TRUE(run(ends(*stream)));
    EXPECT_TRUE(run(echoes(*clients.back(), "still open")));
}

TEST_F(SharedListenerTest, NodeIsServedWhileClientsHoldTheBudget) {
    start({.max_frame_pause = std::chrono::hours(1),
           .slow_frame_window = std::chrono::hours(1),
           .request_budget_bytes = 8 * 1024});
    silent.push_back(run(connect_stream()));
    // One read takes both: once the first request is served, the unfinished one holds the budget.
    Bytes frames = request_frame(metadata_key, 1);
    append(frames, request_frame(metadata_key, 2, Bytes(100'000)));
    write(*silent.back(), ByteView(frames).first(12'000));
    ASSERT_TRUE(run(eventually([this] { return services[0]->served == 1; })));
    EXPECT_TRUE(run(is_served("broker-2-fetcher-0", 50'000)));
}

TEST(FirstHeader, DistinguishesNodesFromClients) {
    const auto is_node = [](const char* client_id, ListenerKind listener) {
        Request request;
        request.client_id = client_id;
        return is_from_node(request, listener);
    };
    for (const char* id :
         {"moldau-node", "broker-10-fetcher-3", "broker-1-txn-marker-sender", "AddPartitionsManager-client-7"})
        EXPECT_TRUE(is_node(id, ListenerKind::inter_broker)) << id;
    for (const char* id : {"moldau-node", "raft-client-3000", "12"})
        EXPECT_TRUE(is_node(id, ListenerKind::controller)) << id;
    for (const char* id : {"", "12", "moldau", "rdkafka", "broker-a-fetcher-0"})
        EXPECT_FALSE(is_node(id, ListenerKind::inter_broker)) << id;
}

}  // namespace
}  // namespace moldau::net
