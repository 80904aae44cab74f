// What the manager does by the clock: free space, retention, checkpoints.

#include <algorithm>
#include <chrono>
#include <functional>

#include <moldau/base/log.h>
#include <moldau/runtime/by_shard.h>

#include "partition_manager.h"

namespace moldau::node {
namespace {

using replication::Partition;
using runtime::Task;

constexpr runtime::Duration measure_interval = std::chrono::seconds(1);
constexpr runtime::Duration shortest_lag_interval = std::chrono::milliseconds(10);

}  // namespace

Task<void> PartitionManager::maintain(runtime::Gate::Hold hold) {
    auto next_space = runtime::after(shard_.now(), measure_interval);
    auto next_retention = runtime::after(shard_.now(), times_.retention_delay);
    auto next_compacted_retention = runtime::after(shard_.now(), cleaner_interval());
    auto next_checkpoint = runtime::after(shard_.now(), times_.checkpoint_interval);
    const runtime::Duration lag_interval = std::max(tools_.front()->max_replica_lag / 2, shortest_lag_interval);
    auto next_lag_check = runtime::after(shard_.now(), lag_interval);
    while (!closing_ && !directory_.is_offline()) {
        const auto next =
            std::min({next_space, next_retention, next_compacted_retention, next_checkpoint, next_lag_check});
        while (!closing_ && shard_.now() < next && !retention_.has_trimmed()) co_await changed_.wait(next);
        if (closing_ || directory_.is_offline()) break;
        // What fails here waits for the regular retention.
        if (retention_.has_trimmed()) static_cast<void>(co_await retention_.apply_to_trimmed());
        if (shard_.now() >= next_space) {
            const Result<> measured =
                co_await runtime::run_blocking(world_.disk, shard_, [&directory = directory_]() -> Result<> {
                    MOLDAU_CHECK(directory.refresh_free_space());
                    return directory.keep_spare_file();
                });
            if (!measured) log::warn("cannot measure the free space: {}", measured.error().message);
            next_space = runtime::after(shard_.now(), measure_interval);
        }
        // A start that is cut off while it takes over a directory of Apache Kafka must find Kafka's checkpoints again.
        if (directory_.written_by_kafka() && !was_applied_) {
            const auto later = runtime::after(shard_.now(), measure_interval);
            next_retention = std::max(next_retention, later);
            next_compacted_retention = std::max(next_compacted_retention, later);
            next_checkpoint = std::max(next_checkpoint, later);
        }
        if (const auto start = shard_.now(); start >= next_retention) {
            next_retention = runtime::after(start, co_await retain(Retained::all, times_.retention_interval));
        }
        // As in Apache Kafka these logs have theirs with each round of the cleaner.
        if (const auto start = shard_.now(); start >= next_compacted_retention) {
            next_compacted_retention = runtime::after(start, co_await retain(Retained::compacted, cleaner_interval()));
        }
        if (shard_.now() >= next_lag_check) {
            co_await check_followers();
            next_lag_check = runtime::after(shard_.now(), lag_interval);
        }
        if (retry_due()) listener_.on_retry_due();
        if (shard_.now() >= next_checkpoint) {
            static_cast<void>(co_await checkpoints_.write());
            next_checkpoint = runtime::after(shard_.now(), times_.checkpoint_interval);
        }
    }
    if (!closing_ && listener_.on_offline) listener_.on_offline(directory_.offline_reason());
    (void)hold;
}

Task<void> PartitionManager::check_followers() {
    co_await runtime::by_shard(
        shard_, {"checking followers", std::chrono::microseconds(2)}, partitions_in(table_),
        [](const std::shared_ptr<Partition>& each) -> runtime::Shard& { return each->shard(); },
        [](const Partitions& some) {
            for (const auto& partition : some) partition->check_followers();
        });
}

runtime::Duration PartitionManager::cleaner_interval() const {
    return std::max(cleaner_settings_().backoff, LogCleaner::shortest_backoff);
}

Task<runtime::Duration> PartitionManager::retain(Retained which, runtime::Duration interval) {
    const Result<> applied = co_await retention_.apply(partitions_in(table_), which);
    if (applied) co_return interval;
    log::warn("retention waits: {}; the broker tries again later", applied.error().message);
    // What a log's checkpoint must come before may go soon.
    co_return is_shortage(applied.error()) ? std::min(interval, 2 * times_.checkpoint_interval) : interval;
}

LogCleaner::Ports PartitionManager::cleaner_ports() {
    return {.settings = cleaner_settings_,
            .table = [this]() -> const PartitionTable& { return table_; },
            .remove_later = std::bind_front(&LogRetention::remove_later, &retention_)};
}

}  // namespace moldau::node
