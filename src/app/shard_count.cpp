#include "shard_count.h"

#include <algorithm>
#include <numeric>
#include <vector>

#include <moldau/base/log.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/runtime/async.h>

namespace moldau::app {
namespace {

constexpr unsigned max_default_shards = 8;
constexpr unsigned max_default_threads = 32;
constexpr double high_shard_load = 0.8;
constexpr double used_spare_load = 0.1;

}  // namespace

unsigned shard_count(std::optional<unsigned> setting, unsigned processors) {
    if (!setting) return std::clamp(processors / 2, 1U, max_default_shards);
    return *setting == 0 ? processors : *setting;
}

unsigned spare_shard_count(std::optional<unsigned> setting, unsigned processors) {
    return setting ? 0 : std::clamp(processors, 1U, max_default_threads) - shard_count(setting, processors);
}

// The mean decides: a single busy partition or connection would occupy one shard of any number.
std::optional<std::string> advise_on_shards(std::span<const double> loads, unsigned processors,
                                            std::span<const double> spare_loads) {
    const double mean = std::reduce(loads.begin(), loads.end()) / static_cast<double>(loads.size());
    // The setting ends the spare shards, so it must cover those in use.
    const std::size_t used =
        loads.size() + std::ranges::count_if(spare_loads, [](double load) { return load > used_spare_load; });
    if (mean < high_shard_load || used >= processors) return std::nullopt;
    return fmt::format(
        "the shards were busy for {:.0f} % of the last minute, and can use {} of {} processors. Unless the disk or the "
        "other processors are fully used, set moldau.shards={} and restart this node",
        100 * std::min(mean, 1.0), used, processors, std::min<std::size_t>(used + loads.size(), processors));
}

runtime::Task<void> watch_shard_loads(std::span<runtime::Shard* const> shards, std::size_t spare_shards,
                                      unsigned processors) {
    runtime::Shard& home = *shards.front();
    std::vector<runtime::Duration> totals(shards.size());
    for (runtime::TimePoint silent_until = home.now();;) {
        const runtime::TimePoint begin = home.now();
        co_await runtime::sleep_until(home, begin + std::chrono::minutes(1));
        std::vector<double> loads;
        for (runtime::Shard* shard : shards) {
            const auto total =
                co_await runtime::call_on(home, *shard, [shard] { return shard->metrics().busy.total(); });
            const std::chrono::duration<double> busy(total - std::exchange(totals[shard->index()], total));
            loads.push_back(busy / (home.now() - begin));
        }
        const std::span<const double> all(loads);
        const auto advice = advise_on_shards(all.first(all.size() - spare_shards), processors, all.last(spare_shards));
        if (!advice || home.now() < silent_until) continue;
        log::warn("{}", *advice);
        silent_until = home.now() + std::chrono::hours(1);
    }
}

}  // namespace moldau::app
