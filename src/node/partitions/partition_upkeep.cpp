// What the manager does by the clock: free space, retention, checkpoints.

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <span>
#include <utility>

#include <moldau/base/log.h>
#include <moldau/runtime/by_shard.h>

#include "partition_manager.h"

namespace moldau::node {
namespace {

using replication::Partition;
using runtime::Task;

constexpr runtime::Duration measure_interval = std::chrono::seconds(1);
constexpr runtime::Duration shortest_lag_interval = std::chrono::milliseconds(10);
/// Logs that retention looks at in one turn of their shard.
constexpr std::size_t searched_in_one_turn = 64;

}  // namespace

storage::Checkpoints PartitionManager::checkpoints_of(const Partitions& partitions, bool everything) {
    storage::Checkpoints checkpoints;
    for (const auto& partition : partitions) {
        const auto noted = partition->take_noted_offsets(everything);
        if (!noted) continue;
        const storage::TopicPartition& name = partition->log().name();
        checkpoints.recovery_points[name] = noted->recovery_point;
        checkpoints.log_starts[name] = noted->log_start;
        if (noted->first_dirty != no_offset) checkpoints.first_dirty[name] = noted->first_dirty;
        checkpoints.high_watermarks[name] = noted->high_watermark;
    }
    return checkpoints;
}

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
        while (!closing_ && shard_.now() < next && trimmed_.empty()) co_await changed_.wait(next);
        if (closing_ || directory_.is_offline()) break;
        // What fails here waits for the regular retention.
        if (!trimmed_.empty()) co_await apply_retention(std::exchange(trimmed_, {}), Retained::all);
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
        if (shard_.now() >= next_retention) {
            next_retention = runtime::after(shard_.now(), co_await retain(Retained::all, times_.retention_interval));
        }
        // As in Apache Kafka these logs have theirs with each round of the cleaner.
        if (shard_.now() >= next_compacted_retention) {
            next_compacted_retention =
                runtime::after(shard_.now(), co_await retain(Retained::compacted, cleaner_interval()));
        }
        if (shard_.now() >= next_lag_check) {
            co_await check_followers();
            next_lag_check = runtime::after(shard_.now(), lag_interval);
        }
        if (retry_due()) listener_.on_retry_due();
        if (shard_.now() >= next_checkpoint) {
            co_await write_checkpoints();
            next_checkpoint = runtime::after(shard_.now(), times_.checkpoint_interval);
        }
    }
    if (!closing_ && listener_.on_offline) listener_.on_offline(directory_.offline_reason());
    (void)hold;
}

Task<void> PartitionManager::check_followers() {
    co_await runtime::by_shard(
        shard_, all_partitions(),
        [](const std::shared_ptr<Partition>& each) -> runtime::Shard& { return each->shard(); },
        [](const Partitions& some) {
            for (const auto& partition : some) partition->check_followers();
        });
}

runtime::Duration PartitionManager::cleaner_interval() const {
    return std::max(cleaner_settings_().backoff, LogCleaner::shortest_backoff);
}

Task<runtime::Duration> PartitionManager::retain(Retained which, runtime::Duration interval) {
    const Result<> applied = co_await apply_retention(all_partitions(), which);
    if (applied) co_return interval;
    log::warn("retention waits: {}", applied.error().message);
    // What a log's checkpoint must come before may go soon.
    co_return is_shortage(applied.error()) ? std::min(interval, 2 * times_.checkpoint_interval) : interval;
}

Task<Result<>> PartitionManager::apply_retention(Partitions partitions, Retained which) {
    const std::vector<Partitions> grouped = by_shard(std::move(partitions));
    Result<> applied = co_await remove_expired(grouped, which);
    if (!applied && applied.error().code == Errc::no_space && co_await give_up_spare_file())
        applied = co_await remove_expired(grouped, which);
    co_return applied;
}

Task<Result<>> PartitionManager::remove_expired(const std::vector<Partitions>& by_shard, Retained which) {
    std::vector<std::shared_ptr<Partition>> due;
    std::vector<storage::Expiry> expiries;  // of each
    Result<> shortage;
    for (const Partitions& some : by_shard) {
        // Others have their turn on the shard after a few.
        for (std::size_t first = 0; first < some.size() && !closing_; first += searched_in_one_turn) {
            const std::span turn = std::span(some).subspan(first, std::min(searched_in_one_turn, some.size() - first));
            auto found = co_await runtime::call_on(shard_, some.front()->shard(), [turn, which] {
                std::vector<Result<std::optional<storage::Expiry>>> each;
                for (const auto& partition : turn)
                    each.push_back(which == Retained::all || partition->log().config().cleanup_compact
                                       ? partition->find_expired()
                                       : std::nullopt);
                return each;
            });
            for (std::size_t i = 0; i < turn.size(); ++i) {
                if (!found[i] && is_shortage(found[i].error())) shortage = std::unexpected(found[i].error());
                if (!found[i] || !*found[i]) continue;
                due.push_back(turn[i]);
                expiries.push_back(std::move(**found[i]));
            }
        }
    }
    if (due.empty()) co_return shortage;
    const Result<> durable =
        co_await runtime::run_blocking(world_.disk, shard_, [&disk = world_.disk, expiries]() -> Result<> {
            for (const storage::Expiry& each : expiries) MOLDAU_CHECK(each.make_durable(disk));
            return {};
        });
    if (!durable) {
        if (durable.error().code == Errc::io) directory_.set_offline(durable.error());
        co_return durable;
    }
    std::vector<Offset> log_starts;  // of each
    for (std::size_t i = 0; i < due.size(); ++i)
        log_starts.push_back(co_await on_shard(*due[i], [&expiry = expiries[i]](Partition& there) {
            there.let_go(expiry);
            return there.log().log_start();
        }));
    // The log starts are on disk before the first file is removed.
    if (Result<> noted = co_await write_checkpoints(); !noted) co_return noted;
    std::map<runtime::Duration, std::vector<std::string>> removed;
    for (std::size_t i = 0; i < due.size(); ++i) {
        for (bool more = true; more && !closing_;) {
            auto [deleted, delay_ms] = co_await on_shard(*due[i], [noted_start = log_starts[i]](Partition& there) {
                // DeleteRecords has moved the start since: retention runs again once that is on disk.
                const bool is_noted = there.log().log_start() == noted_start;
                return std::pair(is_noted ? there.delete_expired() : std::vector<std::string>(),
                                 there.log().config().file_delete_delay_ms);
            });
            more = !deleted.empty();
            std::ranges::move(deleted, std::back_inserter(removed[runtime::duration_of_ms(delay_ms)]));
            co_await runtime::yield(shard_);
        }
    }
    for (auto& [delay, paths] : removed)
        if (auto hold = tasks_.enter()) runtime::spawn(shard_, remove_files(std::move(paths), delay, std::move(hold)));
    co_return shortage;
}

LogCleaner::Ports PartitionManager::cleaner_ports() {
    return {.settings = cleaner_settings_,
            .table = [this]() -> const PartitionTable& { return table_; },
            .remove_later =
                [this](std::vector<std::string> paths, runtime::Duration delay) {
                    if (auto hold = tasks_.enter())
                        runtime::spawn(shard_, remove_files(std::move(paths), delay, std::move(hold)));
                }};
}

Task<void> PartitionManager::remove_files(std::vector<std::string> paths, runtime::Duration delay,
                                          runtime::Gate::Hold hold) {
    const auto due = runtime::after(shard_.now(), delay);
    while (!closing_ && shard_.now() < due) co_await changed_.wait(due);
    const Result<> removed = co_await runtime::run_blocking(
        world_.disk, shard_, [&disk = world_.disk, paths = std::move(paths)]() -> Result<> {
            Result<> all;
            for (const std::string& path : paths) {
                Result<> one = disk.remove(path);
                // The whole partition may have been deleted meanwhile.
                if (!one && one.error().code != Errc::not_found) all = std::move(one);
            }
            return all;
        });
    if (!removed) log::warn("old segments stay: {}", removed.error().message);
    (void)hold;
}

Task<Result<>> PartitionManager::write_checkpoints() {
    const std::uint64_t collected_before = collected_checkpoints_;
    co_await take_turn();
    // Callers that wait together share one write.
    if (checkpoints_written_ && collected_checkpoints_ > collected_before) {
        end_turn();
        co_return Result<>{};
    }
    ++collected_checkpoints_;
    const auto checkpoints = co_await collect_checkpoints(!checkpoints_written_);
    const Result<> written = co_await runtime::run_blocking(
        world_.disk, shard_,
        [&directory = directory_, checkpoints] { return directory.write_checkpoints(*checkpoints); });
    if (!written) log::error("cannot write the checkpoints: {}", written.error().message);
    checkpoints_written_ = written.has_value();
    if (written)
        for (const auto& [name, start] : checkpoints->log_starts) durable_log_starts_[name] = start;
    end_turn();
    co_return written;
}

Task<bool> PartitionManager::give_up_spare_file() {
    co_return co_await runtime::run_blocking(world_.disk, shard_,
                                             [&directory = directory_] { return directory.give_up_spare_file(); });
}

PartitionManager::Partitions PartitionManager::all_partitions() const {
    Partitions all;
    all.reserve(table_.size());
    for (const auto& [key, partition] : table_) all.push_back(partition);
    return all;
}

std::vector<PartitionManager::Partitions> PartitionManager::by_shard(Partitions partitions) const {
    std::vector<Partitions> grouped(world_.shards.size());
    for (auto& partition : partitions) grouped[partition->shard().index()].push_back(std::move(partition));
    return grouped;
}

Task<std::shared_ptr<storage::Checkpoints>> PartitionManager::collect_checkpoints(bool everything) {
    const auto all = std::make_shared<storage::Checkpoints>();
    auto of_shards = co_await runtime::by_shard(
        shard_, all_partitions(),
        [](const std::shared_ptr<Partition>& each) -> runtime::Shard& { return each->shard(); },
        [everything](const Partitions& some) { return checkpoints_of(some, everything); });
    for (storage::Checkpoints& some : of_shards) {
        all->recovery_points.merge(some.recovery_points);
        all->log_starts.merge(some.log_starts);
        all->high_watermarks.merge(some.high_watermarks);
        all->first_dirty.merge(some.first_dirty);
    }
    if (listener_.on_checkpoint) listener_.on_checkpoint(*all);
    co_return all;
}

Task<void> PartitionManager::take_turn() {
    while (turn_taken_) co_await changed_.wait();
    turn_taken_ = true;
}

void PartitionManager::end_turn() {
    turn_taken_ = false;
    changed_.notify_all();
}

}  // namespace moldau::node
