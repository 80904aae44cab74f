#pragma once
// The balancer's policy with the real controller, and a model of brokers, disks and traffic. Sizes and rates waver.

#include "core/policy.h"
#include "unit/controller/cluster.h"

namespace moldau::balance {

using namespace std::chrono_literals;
using client::TopicPartition;

inline constexpr std::int64_t gigabyte = 1 << 30;
inline constexpr std::int64_t megabyte = 1 << 20;

class World {
 public:
    struct Load {
        std::int64_t size_bytes = gigabyte;
        std::int64_t bytes_per_second = 1000;
        std::int64_t written_bytes = 0;
    };
    using Replica = std::pair<TopicPartition, NodeId>;

    explicit World(std::int32_t brokers, std::uint64_t seed = 1, std::int32_t racks = 1)
        : cluster({}, seed), random_(seed), racks_(racks) {
        for (std::int32_t id = 1; id <= brokers; ++id) start(id);
    }

    std::int32_t draw(std::int32_t least, std::int32_t most) {
        return least + static_cast<std::int32_t>(random_() % static_cast<std::uint64_t>(most - least + 1));
    }

    void start(std::int32_t id) { start(id, std::to_string(id % racks_)); }

    void start(std::int32_t id, std::optional<std::string> rack) {
        cluster.now_ms += 60'000;  // ends its former session
        cluster.start_broker(id, random_(), std::move(rack));
        disk_sizes.try_emplace(NodeId(id), std::vector{10'000 * gigabyte});
    }

    void run(runtime::Duration time) {
        for (const runtime::TimePoint end = now_ + time; now_ < end; now_ += settings.interval) {
            if (do_replicas_catch_up) catch_up();
            last_survey = survey();
            last = policy.next(cluster.image(), last_survey, settings, now_);
            carry_out(last);
        }
    }

    void reassign(const TopicPartition& name, std::optional<client::BrokerIds> replicas) {
        protocol::AlterPartitionReassignmentsRequest request;
        request.topics.push_back({protocol::Text(name.topic), {{PartitionIndex(name.partition), std::move(replicas)}}});
        EXPECT_EQ(cluster.send(request).responses.at(0).partitions.at(0).error_code, protocol::ErrorCode::none);
    }

    /// Begins a time in which no replica may return to a place that it has left.
    void forget_moves() {
        moves = 0;
        left_.clear();
    }

    /// The successor does not know which leaders have changed. It may change them again, but no replica may return.
    void replace_balancer() {
        policy = Policy();
        std::erase_if(left_, [](const auto& each) { return each.second.starts_with("leader"); });
    }

    template <class Visit>
    void for_each(Visit visit) const {
        const metadata::Image image = cluster.image();
        for (const auto& [name, topic] : image.topics_by_name)
            for (const auto& [index, partition] : topic->partitions)
                visit(TopicPartition{name, index.value()}, partition);
    }

    /// Sums up `weigh(name, partition, broker)` over the replicas of each broker that runs or has any.
    template <class Weigh>
    std::vector<std::int64_t> by_broker(Weigh weigh) const {
        std::map<NodeId, std::int64_t> sums;
        for (const auto& [id, broker] : cluster.image().brokers)
            if (broker.active()) sums[id] = 0;
        for_each([&](const TopicPartition& name, const metadata::Partition& partition) {
            for (const NodeId id : partition.replicas) sums[id] += weigh(name, partition, id);
        });
        std::vector<std::int64_t> values;
        for (const auto& [id, sum] : sums) values.push_back(sum);
        return values;
    }
    std::vector<std::int64_t> replicas() const {
        return by_broker([](const auto&, const auto&, NodeId) { return 1; });
    }
    std::vector<std::int64_t> leaders() const {
        return by_broker([](const auto&, const auto& partition, NodeId id) { return partition.leader == id ? 1 : 0; });
    }

    controller::Cluster cluster;
    Policy policy;
    Settings settings{true, false, 30s, 5min, 30min, 20 * megabyte, 4, 80};
    std::map<TopicPartition, Load> loads;
    std::map<NodeId, std::vector<std::int64_t>> disk_sizes;
    std::map<Replica, std::size_t> disk_of;
    std::map<NodeId, std::int64_t> foreign_percent;  ///< of a broker's first disk, filled by other programs
    std::set<NodeId> cordoned;
    std::set<NodeId> responding;  ///< these report their disks while they are fenced
    Survey last_survey;
    bool do_replicas_catch_up = true;
    Step last;
    std::size_t moves = 0;

 private:
    void catch_up() {
        for_each([this](const TopicPartition& name, const metadata::Partition& partition) {
            std::vector<std::int32_t> running;
            for (const NodeId id : partition.replicas)
                if (cluster.image().find_broker(id)->active()) running.push_back(id.value());
            if (partition.leader != no_node && running.size() > partition.isr.size() && draw(0, 3) > 0)
                cluster.change_isr(name.topic, name.partition, running);
        });
    }

    Survey survey() {
        Survey result;
        for (const auto& [id, sizes] : disk_sizes) {
            const bool is_active = cluster.image().find_broker(id)->active();
            if (!is_active && !responding.contains(id)) continue;
            std::vector<client::Disk>& disks = (is_active ? result.disks : result.fenced_disks)[id];
            for (const std::int64_t size : sizes)
                disks.push_back({std::to_string(disks.size()), size, size, cordoned.contains(id)});
            disks.front().free_bytes -= sizes.front() / 100 * foreign_percent[id];
        }
        for_each([&](const TopicPartition& name, const metadata::Partition& partition) {
            Load& load = loads[name];
            load.written_bytes += load.bytes_per_second * (settings.interval / 1s) * draw(50, 150) / 100;
            result.traffic[name] = {partition.leader, load.written_bytes, 0};
            const std::int64_t size = load.size_bytes * draw(96, 100) / 100;
            for (const NodeId id : partition.replicas) {
                client::Disks& disks = std::ranges::count(partition.isr, id) > 0 ? result.disks : result.fenced_disks;
                if (!disks.contains(id)) continue;
                client::Disk& disk = disks[id].at(disk_of[{name, id}]);
                disk.free_bytes -= disk.replicas[name] = size;
            }
        });
        return result;
    }

    void note_move(const TopicPartition& name, const std::string& from, const std::string& to) {
        EXPECT_FALSE(left_.contains({name, to})) << to_text(name) << " returns to " << to << ": " << last.reason;
        left_.emplace(name, from);
    }

    void carry_out(const Step& step) {
        EXPECT_LE(step.started.moves.size() + step.started.disk_moves.size(), settings.max_moves);
        moves += step.started.moves.size() + step.started.disk_moves.size();
        for (const auto& [name, move] : step.cancelled) reassign(name, std::nullopt);
        for (const auto& [name, move] : step.started.moves) {
            const client::BrokerIds removed = client::Move{move.to, move.from}.added();
            ASSERT_EQ(removed.size(), move.added().size());
            for (std::size_t i = 0; i < removed.size(); ++i)
                note_move(name, fmt::format("broker {}", removed[i]), fmt::format("broker {}", move.added()[i]));
            if (step.started.cause == Cause::traffic)
                note_move(name, fmt::format("leader {}", move.from[0]), fmt::format("leader {}", move.to[0]));
            reassign(name, move.to);
        }
        for (const client::DiskMove& move : step.started.disk_moves) {
            note_move(move.name, fmt::format("disk {}:{}", move.broker, move.from),
                      fmt::format("disk {}:{}", move.broker, move.to));
            disk_of[{move.name, move.broker}] = std::stoul(move.to);
        }
        for (const TopicPartition& name : step.elections) {
            protocol::ElectLeadersRequest request;
            request.topic_partitions.emplace().push_back(
                {protocol::Text(name.topic), {PartitionIndex(name.partition)}});
            cluster.send(request);
        }
    }

    std::mt19937_64 random_;
    const std::int32_t racks_;
    runtime::TimePoint now_{};
    std::set<std::pair<TopicPartition, std::string>> left_;
};

}  // namespace moldau::balance
