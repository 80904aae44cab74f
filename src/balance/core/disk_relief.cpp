// Plans moves away from disks that fill.

#include <algorithm>
#include <ranges>

#include "core/plans.h"

namespace moldau::balance {
namespace {

using client::Disk;

/// Replicas below this share of a disk do not help, if other programs fill it.
constexpr std::int64_t least_useful_share = 10'000;

class DiskRelief {
 public:
    DiskRelief(client::Layout layout, client::Disks disks, std::int64_t percent, client::TopicPartitionSet pinned)
        : layout_(std::move(layout)), disks_(std::move(disks)), percent_(percent), pinned_(std::move(pinned)) {}

    /// Plans for one disk. Others may share its file system, and are measured again afterwards.
    Plan plan() && {
        std::string obstacle;
        for (const auto& [broker, own] : disks_) {
            for (const Disk& disk : own) {
                if (room_up_to(disk, percent_) >= 0) continue;
                plan_.reason = fmt::format("{} of broker {} is more than {} % full", disk.path, broker, percent_);
                relieve(broker, disk);
                if (!plan_.is_empty()) return std::move(plan_);
                obstacle = plan_.reason + ", but none of its replicas can move to a disk with room";
            }
        }
        return {.reason = obstacle};
    }

 private:
    bool is_fenced(NodeId broker) const {
        const auto found = layout_.brokers.find(broker);
        return found == layout_.brokers.end() || found->second.state == client::LayoutBroker::State::stopped;
    }

    /// Takes the smallest replica that suffices, or else the largest.
    void relieve(NodeId broker, const Disk& disk) {
        std::multimap<std::int64_t, client::TopicPartition> by_size;
        // All replicas of a fenced broker are out of sync, however small.
        const std::int64_t useless_bytes = is_fenced(broker) ? -1 : disk.total_bytes / least_useful_share;
        for (const auto& [name, size] : disk.replicas)
            if (size > useless_bytes && !pinned_.contains(name)) by_size.emplace(size, name);
        for (std::int64_t excess = -room_up_to(disk, percent_ - disk_margin_percent); excess > 0 && !by_size.empty();) {
            const auto enough = by_size.lower_bound(excess);
            const auto replica = by_size.extract(enough == by_size.end() ? std::prev(enough) : enough);
            if (move_within(broker, disk, replica.mapped(), replica.key()) || move_away(broker, replica.mapped()))
                excess -= replica.key();
        }
    }

    bool move_within(NodeId broker, const Disk& source, const client::TopicPartition& name, std::int64_t size) {
        if (is_fenced(broker)) return false;
        const auto room_of = [this](const Disk& disk) {
            return disk.is_cordoned ? -1 : room_up_to(disk, percent_ - 2 * disk_margin_percent);
        };
        Disk& target = *std::ranges::max_element(disks_.at(broker), {}, room_of);
        if (room_of(target) < size) return false;
        target.free_bytes -= size;
        plan_.disk_moves.push_back({name, broker, source.path, target.path, size, size});
        return true;
    }

    bool move_away(NodeId broker, const client::TopicPartition& name) {
        const client::LayoutPartition* partition = layout_.find(name);
        if (partition == nullptr || !partition->has_leader || std::ranges::count(partition->replicas, broker) == 0)
            return false;
        const auto shares_rack = [&](NodeId id) {
            return std::ranges::any_of(partition->replicas, [&](NodeId other) {
                return other != broker && layout_.brokers.at(other).rack == layout_.brokers.at(id).rack;
            });
        };
        const auto room_of = [&](const auto& each) {
            const bool is_possible = each.second.state == client::LayoutBroker::State::running &&
                                     std::ranges::count(partition->replicas, each.first) == 0 &&
                                     (!shares_rack(each.first) || shares_rack(broker));
            return is_possible ? each.second.room_bytes : -1;
        };
        auto& target = *std::ranges::max_element(layout_.brokers, {}, room_of);
        if (room_of(target) < partition->size_bytes) return false;
        target.second.room_bytes -= partition->size_bytes;
        client::Move& move = plan_.moves[name] = {partition->replicas, partition->replicas, partition->size_bytes};
        std::ranges::replace(move.to, broker, target.first);
        return true;
    }

    client::Layout layout_;
    client::Disks disks_;
    const std::int64_t percent_;
    const client::TopicPartitionSet pinned_;
    Plan plan_{Cause::full_disk};
};

}  // namespace

Plan relieve_disks(client::Layout layout, client::Disks disks, std::int64_t percent,
                   const client::TopicPartitionSet& pinned) {
    return DiskRelief(std::move(layout), std::move(disks), percent, pinned).plan();
}

}  // namespace moldau::balance
