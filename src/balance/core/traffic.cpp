#include "core/traffic.h"

#include <algorithm>
#include <cmath>
#include <ranges>

namespace moldau::balance {

using client::LayoutPartition;

namespace {

/// Leaders change once a broker is that far above the mean, and until it is within the goal.
constexpr double tolerated_excess = 0.25;
constexpr double goal_excess = 0.1;
constexpr double negligible_bytes_per_second = 1 << 20;
/// Of the gap between two brokers. A smaller change is noise; a larger one nearly reverses their roles.
constexpr double least_gap_share = 0.02;
constexpr double largest_gap_share = 2.0 / 3;
/// Of the busiest broker's traffic, for a plan that misses the goal.
constexpr double least_gain = 0.15;
constexpr int max_exchanges = 100;

using Loads = std::map<NodeId, double>;
using Candidate = std::pair<double, const LayoutPartition*>;
/// The partitions that one broker leads and another follows, by their traffic.
using Candidates = std::set<Candidate>;

/// Returns the busiest broker if it exceeds the mean by more than that share.
std::optional<NodeId> find_overloaded(const Loads& loads, double excess) {
    if (loads.empty()) return std::nullopt;
    double mean = 0;
    for (const auto& [id, load] : loads) mean += load / static_cast<double>(loads.size());
    const auto& [id, load] = *std::ranges::max_element(loads, {}, &Loads::value_type::second);
    return load - mean > std::max(mean * excess, negligible_bytes_per_second) ? std::optional(id) : std::nullopt;
}

double peak_of(const Loads& loads) {
    return loads.empty() ? 0 : std::ranges::max(loads | std::views::values);
}

client::Move led_by(const LayoutPartition& partition, NodeId leader) {
    client::Move move{partition.replicas, partition.replicas, partition.size_bytes};
    std::iter_swap(move.to.begin(), std::ranges::find(move.to, leader));
    return move;
}

struct Exchanges {
    Loads loads;
    std::map<std::pair<NodeId, NodeId>, Candidates> candidates{};  ///< by leader and follower
    client::Moves moves{};

    void offer(const Candidate& candidate, NodeId leader) {
        for (const NodeId follower : candidate.second->replicas)
            if (follower != leader) candidates[{leader, follower}].insert(candidate);
    }

    // A partition may change hands again within a plan. Otherwise the next plan would have to correct this one.
    void hand_over(const Candidate candidate, NodeId from, NodeId to) {
        const auto& [rate, partition] = candidate;
        for (const NodeId follower : partition->replicas) candidates[{from, follower}].erase(candidate);
        offer(candidate, to);
        loads.at(from) -= rate;
        loads.at(to) += rate;
        moves[partition->name] = led_by(*partition, to);
        if (to == partition->replicas.front()) moves.erase(partition->name);
    }

    bool exchange(NodeId busy, NodeId quiet) {
        const Candidates& taken = candidates[{quiet, busy}];
        const Candidates& given = candidates[{busy, quiet}];
        if (taken.empty()) return false;
        const Candidate small = *taken.begin();
        const double gap = loads.at(busy) - loads.at(quiet);
        const auto too_large = given.upper_bound({small.first + gap * largest_gap_share, nullptr});
        if (too_large == given.begin()) return false;
        const Candidate large = *std::prev(too_large);
        if (large.first - small.first <= gap * least_gap_share) return false;
        hand_over(large, busy, quiet);
        hand_over(small, quiet, busy);
        return true;
    }

    bool relieve(NodeId busy) {
        std::set<std::pair<double, NodeId>> by_load;
        for (const auto& [id, load] : loads)
            if (load * (1 + goal_excess) < loads.at(busy)) by_load.emplace(load, id);
        return std::ranges::any_of(by_load, [&](const auto& quiet) { return exchange(busy, quiet.second); });
    }
};

}  // namespace

void Traffic::add(const TrafficCounts& counts, runtime::TimePoint now, runtime::Duration memory) {
    using Seconds = std::chrono::duration<double>;
    const double seconds = Seconds(now - std::exchange(counted_at_, now)).count();
    const double fading = std::exp(-seconds / std::max(Seconds(memory).count(), 1.0));
    std::erase_if(meters_, [&counts](const auto& each) { return !counts.contains(each.first); });
    for (const auto& [name, count] : counts) {
        const auto [entry, is_new] = meters_.try_emplace(name, count);
        Meter& meter = entry->second;
        const TrafficCount before = std::exchange(meter.count, count);
        const auto written = static_cast<double>(count.written_bytes - before.written_bytes);
        const auto read = static_cast<double>(count.read_bytes - before.read_bytes);
        if (is_new || seconds <= 0 || before.leader != count.leader || written < 0 || read < 0) continue;
        meter.weighted = {meter.weighted.written * fading + written, meter.weighted.total * fading + written + read,
                          (written + read) / seconds};
        meter.weight = meter.weight * fading + seconds;
    }
}

Rates Traffic::of(const client::TopicPartition& name) const {
    const auto found = meters_.find(name);
    if (found == meters_.end() || found->second.weight <= 0) return {};
    const Meter& meter = found->second;
    return {meter.weighted.written / meter.weight, meter.weighted.total / meter.weight, meter.weighted.recent};
}

double Traffic::written_share(const client::Moves& moves) const {
    double all = 0;
    double moved = 0;
    for (const auto& [name, meter] : meters_) {
        const double rate = of(name).written + 1;
        all += rate;
        if (moves.contains(name)) moved += rate;
    }
    return all > 0 ? moved / all : 0;
}

Loads Traffic::loads_in(const client::Layout& layout, double Rates::* rate) const {
    Loads loads;
    for (const auto& [id, broker] : layout.brokers)
        if (broker.state == client::LayoutBroker::State::running) loads[id] = 0;
    for (const LayoutPartition& partition : layout.partitions)
        if (const auto leader = loads.find(partition.replicas.front()); leader != loads.end())
            leader->second += of(partition.name).*rate;
    return loads;
}

bool Traffic::is_uneven(const client::Layout& layout) const {
    return find_overloaded(loads_in(layout, &Rates::total), tolerated_excess) &&
           find_overloaded(loads_in(layout, &Rates::recent), goal_excess);
}

client::Moves Traffic::spread_leaders(const client::Layout& layout, const client::TopicPartitionSet& pinned) const {
    Exchanges exchanges{loads_in(layout, &Rates::total)};
    for (const LayoutPartition& partition : layout.partitions)
        if (!pinned.contains(partition.name))
            exchanges.offer({of(partition.name).total, &partition}, partition.replicas.front());
    const double peak = peak_of(exchanges.loads);
    for (int i = 0; i < max_exchanges; ++i) {
        const std::optional<NodeId> busy = find_overloaded(exchanges.loads, goal_excess);
        if (!busy) break;
        if (exchanges.relieve(*busy)) continue;
        // No exchange helps any more. A small gain may be noise, which a later plan would take back.
        if (peak_of(exchanges.loads) > peak * (1 - least_gain)) return {};
        break;
    }
    return std::move(exchanges.moves);
}

}  // namespace moldau::balance
