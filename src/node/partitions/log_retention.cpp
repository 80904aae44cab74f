#include "log_retention.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <span>
#include <utility>

#include <moldau/base/log.h>

namespace moldau::node {
namespace {

using replication::Partition;
using runtime::Task;

/// Logs that retention looks at in one turn of their shard.
constexpr std::size_t searched_in_one_turn = 64;
constexpr runtime::Chore searching_expired{"retention", std::chrono::microseconds(2)};

}  // namespace

void LogRetention::add_trimmed(Partitions partitions) {
    std::ranges::move(partitions, std::back_inserter(trimmed_));
}

Task<Result<>> LogRetention::apply_to_trimmed() {
    return apply(std::exchange(trimmed_, {}), Retained::all);
}

Task<Result<>> LogRetention::apply(Partitions partitions, Retained which) {
    const std::vector<Partitions> grouped = group_by_shard(world_, std::move(partitions));
    Result<> applied = co_await remove_expired(grouped, which);
    if (!applied && applied.error().code == Errc::no_space)
        if (co_await checkpoints_.give_up_spare_file()) applied = co_await remove_expired(grouped, which);
    co_return applied;
}

Task<Result<>> LogRetention::remove_expired(const std::vector<Partitions>& by_shard, Retained which) {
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
                                       ? partition->upkeep.find_expired()
                                       : std::nullopt);
                return each;
            });
            if (shard_.charge(searching_expired, turn.size())) co_await runtime::next_slice(shard_);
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
    for (std::size_t i = 0; i < due.size(); ++i) {
        if (shard_.charge(searching_expired, 10)) co_await runtime::next_slice(shard_);
        log_starts.push_back(co_await on_shard(shard_, *due[i], [&expiry = expiries[i]](Partition& there) {
            there.upkeep.let_go(expiry);
            return there.log().log_start();
        }));
    }
    // The log starts are on disk before the first file is removed.
    if (Result<> noted = co_await checkpoints_.write(); !noted) co_return noted;
    std::map<runtime::Duration, std::vector<std::string>> removed;
    for (std::size_t i = 0; i < due.size(); ++i) {
        for (bool more = true; more && !closing_;) {
            auto [deleted, delay_ms] =
                co_await on_shard(shard_, *due[i], [noted_start = log_starts[i]](Partition& there) {
                    // DeleteRecords has moved the start since: retention runs again once that is on disk.
                    const bool is_noted = there.log().log_start() == noted_start;
                    return std::pair(is_noted ? there.upkeep.delete_expired() : std::vector<std::string>(),
                                     there.log().config().file_delete_delay_ms);
                });
            more = !deleted.empty();
            std::ranges::move(deleted, std::back_inserter(removed[runtime::duration_of_ms(delay_ms)]));
            co_await runtime::yield(shard_);
        }
    }
    for (auto& [delay, paths] : removed) remove_later(std::move(paths), delay);
    co_return shortage;
}

Task<void> LogRetention::remove_files(std::vector<std::string> paths, runtime::Duration delay,
                                      runtime::Gate::Hold hold) {
    const auto due = runtime::after(shard_.now(), delay);
    while (!closing_ && shard_.now() < due) co_await stopping_.wait(due);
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
    if (!removed) log::warn("old segments cannot be deleted: {}", removed.error().message);
    (void)hold;
}

void LogRetention::remove_later(std::vector<std::string> paths, runtime::Duration delay) {
    if (auto hold = tasks_.enter()) runtime::spawn(shard_, remove_files(std::move(paths), delay, std::move(hold)));
}

void LogRetention::stop() {
    closing_ = true;
    stopping_.notify_all();
}

}  // namespace moldau::node
