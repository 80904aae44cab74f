// Makes log starts durable, before a leader acknowledges DeleteRecords and before a follower reports its start.

#include <utility>

#include "partition_manager.h"

namespace moldau::node {

using runtime::Task;

Task<Result<>> PartitionManager::commit_log_starts(Partitions moved) {
    const auto hold = tasks_.enter();
    if (!hold) co_return fail(Errc::closed, "the broker stops");
    for (const auto& partition : moved)
        co_await runtime::run_on(shard_, partition->shard(),
                                 [&there = *partition] { return there.acknowledged(there.log().log_start()); });
    if (auto written = co_await checkpoints_.write_log_starts(moved); !written) co_return written;
    retention_.add_trimmed(std::move(moved));
    changed_.notify_all();
    co_return Result<>{};
}

Task<std::vector<Offset>> PartitionManager::save_log_starts(runtime::Shard& home, Partitions followers) {
    return runtime::run_on(home, shard_, [this, followers = std::move(followers)]() mutable {
        return save_follower_log_starts(std::move(followers));
    });
}

Task<std::vector<Offset>> PartitionManager::save_follower_log_starts(Partitions followers) {
    // A start that is interrupted while it takes over a directory of Apache Kafka must find Kafka's checkpoints again.
    const bool may_write = was_applied_ || !directory_.written_by_kafka();
    // A failure is logged, and the fetcher asks again.
    if (const auto hold = tasks_.enter(); hold && may_write)
        static_cast<void>(co_await checkpoints_.write_log_starts(followers));
    std::vector<Offset> starts;
    for (const auto& partition : followers) starts.push_back(checkpoints_.durable_log_start(*partition));
    co_return starts;
}

}  // namespace moldau::node
