// DescribeBalance, version 0: Moldau's own. Like DescribeLogDirs it needs Describe on the cluster, and names any topic.

#include <moldau/api/balance_port.h>
#include <moldau/protocol/messages/describe_balance.h>
#include <moldau/runtime/by_shard.h>

#include "handlers.h"

namespace moldau::api {

Answer<protocol::DescribeBalanceResponse> describe_balance(Call& call, protocol::DescribeBalanceRequest& request) {
    protocol::DescribeBalanceResponse response;
    if (!call.allows(Operation::describe, ResourceType::cluster, cluster_resource)) {
        response.error_code = protocol::ErrorCode::cluster_authorization_failed;
        co_return response;
    }
    if (call.shell.balance != nullptr) response = co_await call.shell.balance->describe(call.shard());
    if (!request.include_traffic) co_return response;
    using Partitions = std::vector<std::shared_ptr<replication::Partition>>;
    Partitions all;
    for (const auto& [key, partition] : call.shell.node.view(call.shard()).partitions) all.push_back(partition);
    const auto add_led = [&response](const Partitions& partitions) {
        for (const auto& partition : partitions) {
            if (!partition->is_open() || !partition->led_epoch()) continue;
            auto& entry = response.traffic.emplace_back();
            entry.topic = partition->log().name().topic;
            entry.partition_index = partition->log().name().partition;
            entry.written_bytes = static_cast<std::int64_t>(partition->traffic.received_bytes);
            entry.read_bytes = static_cast<std::int64_t>(partition->traffic.sent_bytes);
            entry.commit_time_us = partition->traffic.commit_time / std::chrono::microseconds(1);
            entry.timed_commits = static_cast<std::int64_t>(partition->traffic.timed_commits);
        }
    };
    co_await runtime::by_shard(
        call.shard(), {"DescribeBalance", std::chrono::microseconds(1)}, std::move(all),
        [](const auto& each) -> runtime::Shard& { return each->shard(); }, add_led);
    co_return response;
}

}  // namespace moldau::api
