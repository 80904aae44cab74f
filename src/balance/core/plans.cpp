#include "core/plans.h"

#include <algorithm>
#include <ranges>

#include <fmt/ranges.h>

#include <moldau/client/admin/planner.h>

#include "core/criteria.h"

namespace moldau::balance {

using client::Layout;
using client::LayoutPartition;
using BrokerState = client::LayoutBroker::State;

namespace {

/// Of the numbers of replicas or preferred leaders on the running brokers.
struct Spread {
    std::int64_t least = INT64_MAX;
    std::int64_t most = 0;
    std::int64_t sum_of_squares = 0;
    bool is_tolerated = true;
};

Spread spread_after(const Layout& layout, const client::Moves& moves, Cause counted) {
    std::map<NodeId, std::int64_t> counts;
    for (const LayoutPartition& partition : layout.partitions) {
        const auto move = moves.find(partition.name);
        const client::BrokerIds& replicas = move == moves.end() ? partition.replicas : move->second.to;
        for (const NodeId id : replicas | std::views::take(counted == Cause::leaders ? 1 : replicas.size()))
            ++counts[id];
    }
    Spread spread;
    std::int64_t sum = 0;
    std::int64_t brokers = 0;
    for (const auto& [id, broker] : layout.brokers) {
        if (broker.state != BrokerState::running) continue;
        spread.least = std::min(spread.least, counts[id]);
        spread.most = std::max(spread.most, counts[id]);
        spread.sum_of_squares += counts[id] * counts[id];
        sum += counts[id];
        ++brokers;
    }
    spread.is_tolerated = is_tolerated_gap(spread.most - spread.least, sum, brokers);
    return spread;
}

// Racks or full disks may keep the numbers apart for good. The planner must not follow every change of sizes then.
Plan even_out(const Layout& layout, Cause counted) {
    const Spread before = spread_after(layout, {}, counted);
    const bool repairs_racks = counted == Cause::replicas && has_crowded_racks(layout);
    if (before.is_tolerated && !repairs_racks) return {};
    Result<client::Moves> moves = plan_moves(
        layout, {.evens_replicas = counted == Cause::replicas, .evens_leaders = true, .ignores_bytes = true});
    if (!moves) return {.reason = moves.error().message};
    const auto adds_rack = [&layout](const auto& each) {
        return count_racks(layout, each.second.to) > count_racks(layout, each.second.from);
    };
    // Racks come first, also if they take the numbers further apart.
    if (repairs_racks && std::ranges::any_of(*moves, adds_rack))
        return {Cause::racks, "some partitions are in too few racks", std::move(*moves)};
    if (before.is_tolerated || spread_after(layout, *moves, counted).sum_of_squares >= before.sum_of_squares) return {};
    return {counted,
            fmt::format("brokers have {} to {} {}", before.least, before.most,
                        counted == Cause::replicas ? "replicas" : "leaders"),
            std::move(*moves)};
}

client::LayoutBroker layout_broker(const std::vector<client::Disk>& disks, std::int64_t percent, Room room) {
    // With a room of 0, a full broker would still get empty partitions.
    client::LayoutBroker broker{.state = BrokerState::cordoned, .room_bytes = -1};
    for (const client::Disk& disk : disks) {
        if (disk.is_cordoned) continue;
        const std::int64_t bytes = std::max<std::int64_t>(room_up_to(disk, percent), 0);
        const bool is_first = std::exchange(broker.state, BrokerState::running) != BrokerState::running;
        broker.room_bytes =
            is_first || room == Room::of_all_disks ? broker.room_bytes + bytes : std::min(broker.room_bytes, bytes - 1);
    }
    return broker;
}

}  // namespace

std::int64_t room_up_to(const client::Disk& disk, std::int64_t percent) {
    // Some network file systems report exabytes.
    constexpr std::int64_t plenty_bytes = std::int64_t{1} << 50;
    if (disk.total_bytes <= 0) return plenty_bytes;
    return std::min(disk.free_bytes - disk.total_bytes / 100 * (100 - percent), plenty_bytes);
}

const metadata::Partition* find_partition(const metadata::Image& image, const client::TopicPartition& name) {
    const metadata::TopicPtr topic = image.find_topic(std::string_view(name.topic));
    return topic ? topic->partitions.find(PartitionIndex(name.partition)) : nullptr;
}

Layout layout_of(const metadata::Image& image, const client::Disks& disks, std::int64_t percent, Room room) {
    Layout layout;
    std::set<NodeId> cordoned;
    for (const auto& [id, registration] : image.brokers) {
        client::LayoutBroker& broker = layout.brokers[id] = {BrokerState::stopped};
        if (registration.active() && disks.contains(id)) broker = layout_broker(disks.at(id), percent, room);
        broker.rack = registration.rack.value_or("");
        if (broker.state == BrokerState::cordoned) cordoned.insert(id);
    }
    for (const auto& [name, topic] : image.topics_by_name) {
        for (const auto& [index, partition] : topic->partitions) {
            LayoutPartition& placed = layout.partitions.emplace_back(
                client::TopicPartition{name, index.value()}, partition.replicas, 0, disks.contains(partition.leader));
            if (!placed.has_leader) continue;
            for (const client::Disk& disk : disks.at(partition.leader))
                if (disk.replicas.contains(placed.name)) placed.size_bytes = disk.replicas.at(placed.name);
            placed.has_leader = std::ranges::find_first_of(cordoned, partition.replicas) == cordoned.end();
        }
    }
    return layout;
}

Plan replace_lost(Layout layout, const std::set<NodeId>& lost) {
    const auto targets =
        std::ranges::count(layout.brokers | std::views::values, BrokerState::running, &client::LayoutBroker::state);
    std::set<NodeId> replaced;
    std::string obstacle;
    const auto is_cordoned = [&layout](NodeId id) {
        return layout.brokers.contains(id) && layout.brokers.at(id).state == BrokerState::cordoned;
    };
    std::erase_if(layout.partitions, [&](const LayoutPartition& each) {
        const auto broker = std::ranges::find_first_of(each.replicas, lost);
        if (broker == each.replicas.end()) return false;
        const bool is_movable = each.has_leader && std::ssize(each.replicas) <= targets;
        if (is_movable) replaced.insert(*broker);
        if (!is_movable && obstacle.empty()) {
            std::string_view cause = each.has_leader ? "a replica on every other broker" : "no leader to copy from";
            if (std::ranges::any_of(each.replicas, is_cordoned)) cause = "a replica on a cordoned broker";
            obstacle = fmt::format("broker {} is lost, but {} has {}", *broker, to_text(each.name), cause);
        }
        return !is_movable;
    });
    if (replaced.empty()) return {.reason = obstacle};
    const std::string reason = fmt::format("broker {} is lost", fmt::join(replaced, " is lost, broker "));
    Result<client::Moves> moves = plan_moves(layout, {.leaving = lost});
    if (!moves) return {.reason = fmt::format("{}, but {}", reason, moves.error().message)};
    return {Cause::lost_broker, reason, std::move(*moves)};
}

Plan even_replicas(Layout layout, const client::TopicPartitionSet& pinned) {
    // The planner counts a partition without a leader, and does not move it.
    for (LayoutPartition& partition : layout.partitions)
        if (pinned.contains(partition.name)) partition.has_leader = false;
    return even_out(layout, Cause::replicas);
}

Plan even_leaders(const Layout& layout) {
    return even_out(layout, Cause::leaders);
}

}  // namespace moldau::balance
