#include <moldau/metrics/shard_metrics.h>

#include "server_fixture.h"

namespace moldau::net {
namespace {

/// A partition shard and a spare one.
class ServerMovesTest : public ServerTest {
 public:
    void SetUp() override { start({}, 2, 1); }

    void feign_load() { shard().metrics().busy.add(seconds(1)); }

    /// Echoes until the spare shard has served one request.
    Task<bool> reaches_spare_shard(Client& client) {
        for (const auto deadline = in_time(); services[1]->served == 0 && shard().now() < deadline;) {
            feign_load();
            if (!co_await echoes(client, "moving")) co_return false;
        }
        co_return services[1]->served > 0;
    }
};

TEST_F(ServerMovesTest, AConnectionGoesOnAfterItsMoveAndEndsThere) {
    run([](ServerMovesTest& test) -> Task<bool> {
        auto client = co_await test.connect();
        EXPECT_TRUE(co_await test.reaches_spare_shard(*client));
        EXPECT_TRUE(co_await test.echoes(*client, "moved"));
        EXPECT_EQ(test.server->connections(), 1U);
        client.reset();
        EXPECT_TRUE(co_await test.eventually([&test] { return test.server->connections() == 0; }));
        // The shard that has counted its begin.
        const metrics::ListenerConnections& counts = test.shard().metrics().listeners.begin()->second;
        EXPECT_TRUE(co_await test.eventually([&counts] { return counts.closed == counts.opened; }));
        co_return true;
    }(*this));
}

TEST_F(ServerMovesTest, AConnectionMovesAlthoughNoReadEndsWithARequest) {
    run([](ServerMovesTest& test) -> Task<bool> {
        const auto stream = co_await test.connect_stream();
        const Bytes frame = request_frame(metadata_key, 1);
        Bytes shifted = frame;
        std::ranges::rotate(shifted, shifted.begin() + 6);
        write(*stream, ByteView(frame).first(6));
        for (const auto deadline = test.in_time(); test.services[1]->served == 0 && test.shard().now() < deadline;) {
            test.feign_load();
            write(*stream, shifted);
            co_await runtime::sleep_until(test.shard(), test.shard().now() + milliseconds(20));
        }
        EXPECT_GT(test.services[1]->served, 0);
        co_return true;
    }(*this));
}

TEST_F(ServerMovesTest, AStopClosesMovedConnections) {
    run([](ServerMovesTest& test) -> Task<bool> {
        const auto client = co_await test.connect();
        EXPECT_TRUE(co_await test.reaches_spare_shard(*client));
        EXPECT_TRUE(co_await test.server->stop(test.in_time()));
        EXPECT_FALSE(co_await test.echoes(*client, "stopped"));
        co_return true;
    }(*this));
}

TEST_F(ServerMovesTest, AConnectionWithAnOpenProduceStaysAndReadsOn) {
    run([](ServerMovesTest& test) -> Task<bool> {
        const auto stream = co_await test.connect_stream();
        // Long enough for an order to move, and for the connection's wait to end.
        for (std::int32_t sent = 1; sent <= 40; ++sent) {
            test.feign_load();
            write(*stream, request_frame(produce_key, sent));
            EXPECT_TRUE(co_await test.eventually([&test, sent] { return test.services[0]->served == sent; }));
            co_await runtime::sleep_until(test.shard(), test.shard().now() + milliseconds(35));
        }
        EXPECT_EQ(test.services[1]->served, 0);
        test.services[0]->answer_held();
        co_return true;
    }(*this));
}

}  // namespace
}  // namespace moldau::net
