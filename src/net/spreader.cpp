#include "spreader.h"

#include <algorithm>
#include <utility>

#include <moldau/base/log.h>
#include <moldau/metrics/shard_metrics.h>

namespace moldau::net {
namespace {

constexpr runtime::Duration load_round = std::chrono::milliseconds(200);
/// While all shards are below the idle load, and no spare one is in use.
constexpr runtime::Duration idle_load_round = std::chrono::seconds(1);
constexpr double idle_load = 0.02;

/// Ends the shard's round.
ShardLoad take_load(ShardConnections& connections) {
    LoadRound& round = connections.load_round;
    const LoadRound last = std::exchange(round, {.number = round.number + 1,
                                                 .begin = connections.shard.now(),
                                                 .busy_before = connections.shard.metrics().busy.total()});
    const std::chrono::duration<double> length = std::max(round.begin - last.begin, runtime::Duration(1));
    return {.busy = (round.busy_before - last.busy_before) / length, .active_connections = last.active_connections};
}

}  // namespace

Spreader::Spreader(std::vector<std::shared_ptr<ShardConnections>> shards, std::size_t spare_shards)
    : shards_(std::move(shards)),
      partition_shards_(shards_.size() - spare_shards),
      spreading_(partition_shards_, spare_shards),
      sent_(shards_.size()),
      stopped_(home()) {}

void Spreader::stop() {
    is_stopped_ = true;
    stopped_.notify_all();
}

runtime::Task<void> Spreader::run(std::shared_ptr<void> /*owner*/, runtime::Gate::Hold /*hold*/) {
    for (bool is_idle = true; !is_stopped_;) {
        const runtime::Duration interval = is_idle ? idle_load_round : load_round;
        if (co_await stopped_.wait(home().now() + interval)) break;
        const std::size_t used = spreading_.used_shards();
        std::vector<ShardLoad> loads;
        for (std::size_t i = 0; i < used; ++i) {
            const auto take = [connections = shards_[i]] { return take_load(*connections); };
            loads.push_back(co_await runtime::call_on(home(), shards_[i]->shard, take));
        }
        send(spreading_.plan(loads));
        const std::size_t now_used = spreading_.used_shards();
        for (std::size_t i = used; i < now_used; ++i)
            shards_[i]->shard.post([connections = shards_[i]] { take_load(*connections); });
        if (now_used != used)
            log::debug("{} of {} spare shards serve connections", now_used - partition_shards_,
                       shards_.size() - partition_shards_);
        is_idle = now_used == partition_shards_ && std::ranges::max(loads, {}, &ShardLoad::busy).busy < idle_load;
    }
}

void Spreader::send(const std::vector<MoveOrder>& orders) {
    for (std::size_t i = 0; i < orders.size(); ++i) {
        if (std::exchange(sent_[i], orders[i]).count == 0 && orders[i].count == 0) continue;
        shards_[i]->shard.post([from = shards_[i], to = shards_[orders[i].to], count = orders[i].count] {
            from->destination = to;
            from->departures = count;
        });
    }
}

}  // namespace moldau::net
