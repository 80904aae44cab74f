// Compares the state of the balancer with a judgement of this file, on random clusters.

#include <cstdlib>
#include <numeric>

#include "world.h"

namespace moldau::balance {
namespace {

/// Tries every single change, and shares no code with the balancer.
class Oracle {
 public:
    explicit Oracle(const World& world) : world_(world) {
        for (const auto& [id, broker] : world.cluster.image().brokers) {
            racks_[id] = broker.rack.value_or("");
            if (broker.active() && !world.cordoned.contains(id)) replicas_[id] = leaders_[id] = 0;
        }
        world.for_each([this](const TopicPartition&, const metadata::Partition& partition) {
            for (const NodeId id : partition.replicas)
                if (replicas_.contains(id)) ++replicas_[id];
            if (leaders_.contains(partition.leader)) ++leaders_[partition.leader];
        });
    }

    /// Returns an empty text if the cluster is balanced.
    std::string find_flaw() const {
        std::string flaw;
        for (const auto& [id, disks] : world_.last_survey.disks)
            for (const client::Disk& disk : disks)
                if (disk.free_bytes < disk.total_bytes / 100 * (100 - world_.settings.disk_percent))
                    flaw = fmt::format("a disk of broker {} is too full", id);
        world_.for_each([&](const TopicPartition& name, const metadata::Partition& partition) {
            for (const NodeId from : partition.replicas)
                if (const std::string found = flaw_of(partition, from); !found.empty())
                    flaw = fmt::format("{} on broker {}: {}", to_text(name), from, found);
        });
        return flaw;
    }

 private:
    using Numbers = std::map<NodeId, std::int64_t>;

    static bool has_clearly_more(const Numbers& numbers, NodeId heavy, NodeId light) {
        double mean = 0;
        for (const auto& [id, number] : numbers)
            mean += static_cast<double>(number) / static_cast<double>(numbers.size());
        return numbers.contains(heavy) &&
               static_cast<double>(numbers.at(heavy) - numbers.at(light)) > std::max(1.0, mean / 10) + 1e-9;
    }

    std::size_t racks_of(const std::vector<NodeId>& brokers) const {
        std::set<std::string> racks;
        for (const NodeId id : brokers) racks.insert(racks_.at(id));
        return racks.size();
    }

    std::string flaw_of(const metadata::Partition& partition, NodeId from) const {
        if (!world_.cluster.image().find_broker(from)->active()) return "the broker is lost";
        for (const auto& [to, count] : replicas_) {
            if (std::ranges::count(partition.replicas, to) > 0) {
                if (from == partition.leader && has_clearly_more(leaders_, from, to)) return "another should lead";
                continue;
            }
            std::vector<NodeId> changed = partition.replicas;
            std::ranges::replace(changed, from, to);
            if (racks_of(changed) > racks_of(partition.replicas)) return "a rack is unused";
            if (racks_of(changed) == racks_of(partition.replicas) && has_clearly_more(replicas_, from, to))
                return fmt::format("broker {} has far fewer replicas", to);
        }
        return "";
    }

    const World& world_;
    std::map<NodeId, std::string> racks_;
    Numbers replicas_;
    Numbers leaders_;
};

/// Places each topic at random on the first brokers, whatever their racks are.
void create_lopsided_topics(World& world, std::int32_t brokers) {
    for (std::int32_t topic = world.draw(1, 3); topic > 0; --topic) {
        std::vector<std::int32_t> ids(static_cast<std::size_t>(world.draw(2, brokers)));
        std::iota(ids.begin(), ids.end(), 1);
        const std::int32_t factor = world.draw(1, std::min(3, static_cast<std::int32_t>(ids.size())));
        std::vector<std::vector<std::int32_t>> assignment(static_cast<std::size_t>(world.draw(1, 12)));
        for (std::vector<std::int32_t>& replicas : assignment) {
            for (std::int32_t& id : ids)
                std::swap(id, *std::next(ids.begin(), world.draw(0, static_cast<std::int32_t>(ids.size()) - 1)));
            replicas.assign(ids.begin(), ids.begin() + factor);
        }
        world.cluster.create_topic_on(std::to_string(topic), assignment);
    }
}

/// Returns the last state.
State judge_random_cluster(std::uint64_t seed) {
    World world(0, seed);
    world.settings.max_moves = 20;
    const std::int32_t brokers = world.draw(3, 7);
    const std::int32_t racks = world.draw(1, 3);
    for (std::int32_t id = 1; id <= brokers; ++id) world.start(id, std::to_string(world.draw(1, racks)));
    create_lopsided_topics(world, brokers);
    const bool has_obstacles = seed % 2 == 0;
    if (has_obstacles) {
        for (std::int32_t id = 1; id <= brokers; ++id) {
            world.disk_sizes[NodeId(id)] = {200 * gigabyte};
            if (world.draw(0, 2) == 0) world.foreign_percent[NodeId(id)] = world.draw(60, 78);
        }
        if (world.draw(0, 3) == 0) world.cordoned = {NodeId(world.draw(1, brokers))};
        if (world.draw(0, 3) == 0) world.cluster.fence(world.draw(1, brokers));
    }
    for (runtime::Duration time{}; time < 90min && !testing::Test::HasFailure(); time += world.settings.interval) {
        world.run(world.settings.interval);
        if (world.last.state == State::balanced) EXPECT_EQ(Oracle(world).find_flaw(), "");
    }
    EXPECT_NE(world.last.state, State::moving) << world.last.reason;
    EXPECT_TRUE(has_obstacles || world.last.state == State::balanced) << world.last.reason;
    return world.last.state;
}

TEST(BalanceCriteria, RandomClustersAreBalancedOnlyWithoutAFlaw) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): there is one thread.
    const std::uint64_t first = std::getenv("MOLDAU_SOAK") != nullptr ? std::random_device{}() : 1;
    std::map<State, int> outcomes;
    for (std::uint64_t seed = first; seed < first + 60 && !HasFailure(); ++seed) {
        SCOPED_TRACE(fmt::format("seed {}", seed));
        ++outcomes[judge_random_cluster(seed)];
    }
    EXPECT_GT(outcomes[State::blocked], 0);
}

}  // namespace
}  // namespace moldau::balance
