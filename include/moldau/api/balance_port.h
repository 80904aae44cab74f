#pragma once
// Connects DescribeBalance with the balancer, which is a later module because it is a client too.

#include <moldau/protocol/messages/describe_balance.h>
#include <moldau/runtime/shard.h>

namespace moldau::api {

class BalancePort {
 public:
    virtual ~BalancePort() = default;
    /// Returns all but the traffic. The state is empty unless this broker balances. Requires: called on `home`.
    virtual runtime::Task<protocol::DescribeBalanceResponse> describe(runtime::Shard& home) = 0;
};

}  // namespace moldau::api
