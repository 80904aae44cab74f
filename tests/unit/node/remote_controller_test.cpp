#include <optional>

#include <gtest/gtest.h>

#include <moldau/node/remote_controller.h>

#include "support/manual_shard.h"

namespace moldau::node {
namespace {

/// Nobody listens anywhere.
class RefusingTransport final : public runtime::Transport {
 public:
    Result<std::unique_ptr<runtime::Listener>> listen(runtime::Shard&, const runtime::Endpoint&) override {
        return fail(Errc::unsupported, "nobody listens here");
    }
    void async_connect(runtime::Shard& shard, const runtime::Endpoint&, runtime::TimePoint,
                       runtime::Handler<Result<std::unique_ptr<runtime::Stream>>> handler) override {
        shard.post([done = std::move(handler)]() mutable {
            std::move(done)(fail(Errc::closed, "cannot connect to node1:9093: Connection refused"));
        });
    }
};

struct RemoteControllerTest : testing::Test {
    void TearDown() override {
        runtime::spawn(shard, remote.close());
        shard.advance(std::chrono::seconds(1));
    }
    /// Returns the error of a request with a deadline of 30 s. The leader is `leader` for 10 s, then `at_the_end`.
    std::string failure_after(const RemoteController::Leader& leader, const RemoteController::Leader& at_the_end) {
        remote.on_leader(leader);
        std::optional<Error> failure;
        const auto ask = [](RemoteController& asked, runtime::TimePoint deadline,
                            std::optional<Error>& into) -> runtime::Task<void> {
            const protocol::BrokerHeartbeatRequest request;
            protocol::BrokerHeartbeatResponse response;
            const auto answer = co_await asked.ask({request, response}, deadline, nullptr);
            if (!answer) into = answer.error();
        };
        runtime::spawn(shard, ask(remote, runtime::after(shard.now(), std::chrono::seconds(30)), failure));
        shard.advance(std::chrono::seconds(10));
        remote.on_leader(at_the_end);
        for (int i = 0; i < 1000 && !failure; ++i) shard.advance(std::chrono::milliseconds(50));
        return failure ? failure->message : "";
    }

    runtime::ManualShard shard;
    RefusingTransport transport;
    RemoteController remote{transport, shard, NodeId(3), std::make_shared<net::RemoteNodes>()};
};

TEST_F(RemoteControllerTest, SaysThatThereIsNoActiveController) {
    const RemoteController::Leader killed{.id = NodeId(1), .endpoint = {"node1", 9093}};
    const std::string said =
        "the cluster has no active controller: a majority of the controllers must run and reach each other";
    EXPECT_EQ(failure_after(killed, {}), said);
    EXPECT_EQ(failure_after({}, killed), said);
}

}  // namespace
}  // namespace moldau::node
