#include "core/criteria.h"

#include <algorithm>
#include <ranges>

#include "core/plans.h"

namespace moldau::balance {

using client::Layout;
using client::LayoutPartition;

namespace {

constexpr std::int64_t tolerated_spread_percent = 10;

std::vector<NodeId> running_brokers(const Layout& layout) {
    std::vector<NodeId> ids;
    for (const auto& [id, broker] : layout.brokers)
        if (broker.state == client::LayoutBroker::State::running) ids.push_back(id);
    return ids;
}

/// Returns true if a replica other than that of `ignored` is in the rack of `broker`.
bool is_rack_taken(const Layout& layout, const LayoutPartition& partition, NodeId broker, NodeId ignored) {
    return std::ranges::any_of(partition.replicas, [&](NodeId other) {
        return other != ignored && layout.brokers.at(other).rack == layout.brokers.at(broker).rack;
    });
}

/// Calls `visit(partition, broker)` for each broker that would add a rack to a partition with two replicas in one.
template <class Visit>
void for_each_missing_rack(const Layout& layout, Visit visit) {
    const std::vector<NodeId> running = running_brokers(layout);
    const auto lacks_rack = [&layout](NodeId id) { return layout.brokers.at(id).rack.empty(); };
    if (std::ranges::any_of(running, lacks_rack)) return;
    for (const LayoutPartition& partition : layout.partitions) {
        if (count_racks(layout, partition.replicas) == partition.replicas.size()) continue;
        for (const NodeId id : running)
            if (!is_rack_taken(layout, partition, id, no_node)) visit(partition, id);
    }
}

/// The replicas or preferred leaders of the running brokers.
class Census {
 public:
    Census(const Layout& layout, std::size_t counted_replicas) {
        for (const NodeId id : running_brokers(layout)) counts_[id] = 0;
        for (const LayoutPartition& partition : layout.partitions)
            for (const NodeId id : partition.replicas | std::views::take(counted_replicas))
                if (counts_.contains(id)) ++counts_[id];
        for (const auto& [id, count] : counts_) sum_ += count;
    }

    /// Returns the brokers with clearly fewer than `id`.
    std::vector<NodeId> lighter_than(NodeId id) const {
        std::vector<NodeId> ids;
        for (const auto& [other, count] : counts_)
            if (!is_tolerated_gap(counts_.at(id) - count, sum_, std::ssize(counts_))) ids.push_back(other);
        return ids;
    }

    std::string to_text(std::string_view noun) const {
        const auto [least, most] = std::ranges::minmax(counts_ | std::views::values);
        return fmt::format("brokers have {} to {} {}", least, most, noun);
    }

 private:
    std::map<NodeId, std::int64_t> counts_;
    std::int64_t sum_ = 0;
};

/// The moves that would meet a criterion. The one with the least obstacle explains why none is made.
class WantedMoves {
 public:
    WantedMoves(const Layout& layout, const client::TopicPartitionSet& resting, const Limits& limits)
        : layout_(layout), resting_(resting), limits_(limits) {}

    void add(const LayoutPartition& partition, NodeId target) {
        Obstacle obstacle = resting_.contains(partition.name) ? Obstacle::rest : Obstacle::unknown;
        if (!partition.has_leader) obstacle = Obstacle::immovable;
        if (partition.size_bytes > layout_.brokers.at(target).room_bytes) obstacle = Obstacle::room;
        if (partition_ != nullptr && obstacle >= obstacle_) return;
        obstacle_ = obstacle;
        partition_ = &partition;
        target_ = target;
    }

    /// Returns null if no move is wanted.
    const LayoutPartition* partition() const { return partition_; }

    /// Requires: a move is wanted.
    Imbalance explain(const std::string& finding) const {
        const std::string name = to_text(partition_->name);
        if (obstacle_ == Obstacle::rest)
            return {fmt::format("{}, but {} was moved recently and may not move again yet", finding, name), false};
        if (obstacle_ == Obstacle::room)
            return {
                fmt::format("{}, but a disk of broker {} has no room for {}: it may be filled to {} % "
                            "(moldau.balance.disk.percent={})",
                            finding, target_, name, limits_.target_percent, limits_.disk_percent)};
        if (obstacle_ == Obstacle::immovable)
            return {fmt::format("{}, but {} has no leader, or has a replica on a cordoned broker", finding, name)};
        return {fmt::format("{}, and no plan improves that; try 'moldau cluster balance'", finding)};
    }

 private:
    enum class Obstacle : std::uint8_t { rest, unknown, room, immovable };

    const Layout& layout_;
    const client::TopicPartitionSet& resting_;
    const Limits& limits_;
    Obstacle obstacle_ = Obstacle::unknown;
    const LayoutPartition* partition_ = nullptr;
    NodeId target_ = no_node;
};

std::optional<Imbalance> judge_lost(const Layout& layout, const std::set<NodeId>& lost) {
    for (const LayoutPartition& partition : layout.partitions)
        if (const auto id = std::ranges::find_first_of(partition.replicas, lost); id != partition.replicas.end())
            return Imbalance{fmt::format("broker {} is lost, but {} cannot leave it", *id, to_text(partition.name))};
    return std::nullopt;
}

std::optional<Imbalance> judge_disks(const client::Disks& disks, std::int64_t percent) {
    for (const auto& [id, own] : disks)
        for (const client::Disk& disk : own)
            if (room_up_to(disk, percent) < 0)
                return Imbalance{fmt::format("{} of broker {} is more than {} % full", disk.path, id, percent)};
    return std::nullopt;
}

std::optional<Imbalance> judge_racks(const Layout& layout, WantedMoves wanted) {
    for_each_missing_rack(layout, [&wanted](const LayoutPartition& each, NodeId id) { wanted.add(each, id); });
    if (wanted.partition() == nullptr) return std::nullopt;
    return wanted.explain(fmt::format("{} is in too few racks", to_text(wanted.partition()->name)));
}

std::optional<Imbalance> judge_replicas(const Layout& layout, WantedMoves wanted) {
    const Census census(layout, layout.brokers.size());
    std::map<NodeId, std::vector<NodeId>> lighter;
    for (const NodeId id : running_brokers(layout)) lighter[id] = census.lighter_than(id);
    for (const LayoutPartition& partition : layout.partitions)
        for (const NodeId from : partition.replicas)
            for (const NodeId to : lighter[from])
                if (std::ranges::count(partition.replicas, to) == 0 &&
                    (!is_rack_taken(layout, partition, to, from) || is_rack_taken(layout, partition, from, from)))
                    wanted.add(partition, to);
    if (wanted.partition() == nullptr) return std::nullopt;
    return wanted.explain(census.to_text("replicas"));
}

std::optional<Imbalance> judge_leaders(const Layout& layout) {
    const Census census(layout, 1);
    const std::vector<NodeId> running = running_brokers(layout);
    std::map<NodeId, std::set<NodeId>> followers;
    for (const LayoutPartition& partition : layout.partitions)
        followers[partition.replicas.front()].insert(partition.replicas.begin(), partition.replicas.end());
    for (const NodeId first : running) {
        const std::vector<NodeId> lighter = census.lighter_than(first);
        std::vector reached{first};
        for (std::size_t i = 0; i < reached.size() && !lighter.empty(); ++i)
            for (const NodeId id : followers[reached[i]])
                if (std::ranges::binary_search(running, id) && std::ranges::count(reached, id) == 0)
                    reached.push_back(id);
        if (std::ranges::find_first_of(reached, lighter) != reached.end())
            return Imbalance{
                census.to_text("leaders") +
                ", but the partitions that could even them out have no leader, or have a replica on a cordoned broker"};
    }
    return std::nullopt;
}

}  // namespace

bool is_tolerated_gap(std::int64_t gap, std::int64_t sum, std::int64_t brokers) {
    return gap <= 1 || gap * brokers * 100 <= sum * tolerated_spread_percent;
}

std::size_t count_racks(const Layout& layout, const client::BrokerIds& brokers) {
    std::set<std::string_view> racks;
    for (const NodeId id : brokers) racks.insert(layout.brokers.at(id).rack);
    return racks.size();
}

bool has_crowded_racks(const Layout& layout) {
    bool is_found = false;
    for_each_missing_rack(layout, [&is_found](const LayoutPartition&, NodeId) { is_found = true; });
    return is_found;
}

std::optional<Imbalance> find_imbalance(const Layout& layout, const client::Disks& disks, const std::set<NodeId>& lost,
                                        const client::TopicPartitionSet& resting, const Limits& limits) {
    std::optional<Imbalance> found = judge_lost(layout, lost);
    if (!found) found = judge_disks(disks, limits.disk_percent);
    if (!found) found = judge_racks(layout, {layout, resting, limits});
    if (!found) found = judge_replicas(layout, {layout, resting, limits});
    if (!found) found = judge_leaders(layout);
    return found;
}

}  // namespace moldau::balance
