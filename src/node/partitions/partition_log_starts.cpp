// Makes log starts durable, before a leader acknowledges DeleteRecords and before a follower reports its start.

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include <moldau/runtime/by_shard.h>

#include "partition_manager.h"

namespace moldau::node {
namespace {

using replication::Partition;
using runtime::Task;

/// Only topics with moldau.durability=memory wait for a flush here.
constexpr runtime::Duration flush_poll_interval = std::chrono::milliseconds(2);

struct LogStartState {
    std::shared_ptr<Partition> partition;
    Offset log_start;
    Offset durable_end;
};

std::vector<LogStartState> read_log_starts(const std::vector<std::shared_ptr<Partition>>& partitions) {
    std::vector<LogStartState> states;
    for (const auto& partition : partitions)
        states.push_back({partition, partition->log().log_start(), partition->log().durable_end()});
    return states;
}

}  // namespace

Task<Result<>> PartitionManager::commit_log_starts(Partitions moved) {
    const auto hold = tasks_.enter();
    if (!hold) co_return fail(Errc::closed, "the broker stops");
    for (const auto& partition : moved)
        co_await runtime::run_on(shard_, partition->shard(),
                                 [&there = *partition] { return there.acknowledged(there.log().log_start()); });
    if (auto written = co_await write_log_starts(moved); !written) co_return written;
    std::ranges::move(moved, std::back_inserter(trimmed_));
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
    if (const auto hold = tasks_.enter(); hold && may_write) static_cast<void>(co_await write_log_starts(followers));
    std::vector<Offset> starts;
    for (const auto& partition : followers) starts.push_back(durable_log_start(*partition));
    co_return starts;
}

Offset PartitionManager::durable_log_start(Partition& partition) const {
    const auto found = durable_log_starts_.find(partition.log().name());
    return found != durable_log_starts_.end() && is_in_table(partition) ? found->second : Offset(0);
}

bool PartitionManager::is_in_table(Partition& partition) const {
    const auto* open = table_.find(PartitionKey{*partition.log().topic_id(), partition.log().name().partition});
    return open != nullptr && open->get() == &partition;
}

Task<Result<>> PartitionManager::write_log_starts(Partitions partitions) {
    const auto by_shard = co_await runtime::by_shard(
        shard_, std::move(partitions),
        [](const std::shared_ptr<Partition>& each) -> runtime::Shard& { return each->shard(); },
        [](const Partitions& some) { return read_log_starts(some); });
    bool is_due = false;
    for (const std::vector<LogStartState>& states : by_shard) {
        for (const LogStartState& state : states) {
            if (state.log_start <= durable_log_start(*state.partition)) continue;
            is_due = true;
            if (state.durable_end < state.log_start) co_await flush_up_to(*state.partition, state.log_start);
        }
    }
    if (closing_) co_return fail(Errc::closed, "the broker stops");
    if (!is_due) co_return Result<>{};
    Result<> written = co_await write_checkpoints();
    if (!written && written.error().code == Errc::no_space && co_await give_up_spare_file())
        written = co_await write_checkpoints();
    co_return written;
}

// A checkpoint names no log start above the durable end, because recovery would not believe it.
Task<void> PartitionManager::flush_up_to(Partition& partition, Offset end) {
    while (!closing_ && !directory_.is_offline() && is_in_table(partition)) {
        const bool is_durable = co_await on_shard(partition, [this, end](Partition& open) {
            storage::Log& log = open.log();
            if (log.failure() || log.durable_end() >= std::min(end, log.log_end())) return true;
            if (!log.flush_in_flight()) tools_[open.shard().index()]->flusher.flush_now(log);
            return false;
        });
        if (is_durable) co_return;
        co_await changed_.wait(runtime::after(shard_.now(), flush_poll_interval));
    }
}

}  // namespace moldau::node
