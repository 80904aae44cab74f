#include <support/manual_shard.h>
#include <support/memory_transport.h>

#include <gtest/gtest.h>

#include <moldau/client/net_connector.h>

#include "fake_advice.h"

namespace moldau::client {
namespace {

class NetConnectorTest : public testing::Test {
 protected:
    /// Connects to a listener that closes at the first request.
    runtime::Task<void> call_once() {
        const auto connection = co_await connector_->connect(endpoint_, runtime::never);
        shard_.post(
            [this] { listener_->async_accept(shard_, [](Result<std::unique_ptr<runtime::Stream>> /*dropped*/) {}); });
        Call call{.api_key = 18, .body = {}};
        const auto answer = co_await connection.value()->call(std::move(call));
        if (!answer) message_ = answer.error().message;
    }

    runtime::ManualShard shard_;
    runtime::MemoryTransport transport_;
    const runtime::Endpoint endpoint_{"broker", 9092};
    std::unique_ptr<runtime::Listener> listener_ = transport_.listen(shard_, endpoint_).value();
    std::optional<NetConnector> connector_{std::in_place, shard_, transport_, net::Credentials(), fake_advice};
    std::string message_;
};

TEST_F(NetConnectorTest, AttemptOutlivesItsConnector) {
    runtime::spawn(shard_, call_once());
    // Runs after the attempt has begun, and before it ends. The new connector has the same address and no advice.
    shard_.post([this] { connector_.emplace(shard_, transport_); });
    shard_.advance(std::chrono::seconds(1));
    EXPECT_TRUE(message_.ends_with(fake_advice(Cause::closed_without_login))) << message_;
}

}  // namespace
}  // namespace moldau::client
