#include <cstdlib>
#include <numeric>

#include <moldau/metadata/enforced_settings.h>

#include "world.h"

namespace moldau::balance {
namespace {

using Counts = std::vector<std::int64_t>;

bool is_within_a_tenth(const Counts& counts) {
    const auto [least, most] = std::ranges::minmax(counts);
    return most - least <= 1 || (most - least) * 10 * std::ssize(counts) <= std::reduce(counts.begin(), counts.end());
}

void drain(World& world, const char* brokers) {
    protocol::ConfigRecord record;
    record.resource_type = static_cast<std::int8_t>(metadata::ResourceType::broker);
    record.name = std::string(metadata::drained_brokers_key);
    record.value = protocol::Text(std::string(brokers));
    world.cluster.append({{record, 0}});
}

TEST(Balance, NewBrokerWaitsUntilARollingRestartHasEnded) {
    World world(3);
    world.cluster.create_topic("t", 24, 3);
    world.start(4);
    for (const std::int32_t id : {1, 2, 3}) {
        world.run(4min);
        world.cluster.fence(id);
        world.run(20min);
        world.start(id);
    }
    EXPECT_EQ(world.moves, 0);
    world.run(1h);
    EXPECT_EQ(world.replicas(), Counts(4, 18));
    EXPECT_EQ(world.leaders(), Counts(4, 6));
}

TEST(Balance, MoveOfMostOfTheTrafficIsFollowedByAPause) {
    World world(1);
    world.cluster.create_topic("t", 4);
    world.loads[{"t", 0}].bytes_per_second = megabyte;
    world.settings.max_moves = 1;
    world.start(2);
    world.run(8min);
    EXPECT_EQ(world.moves, 1);
    world.run(3min);
    EXPECT_EQ(world.moves, 2);
}

TEST(Balance, PauseStartsNothing) {
    World world(1);
    world.cluster.create_topic("t", 8);
    world.start(2);
    world.settings.is_paused = true;
    world.run(1h);
    EXPECT_EQ(world.last.state, State::paused);
    EXPECT_EQ(world.moves, 0);
}

TEST(Balance, DrainedBrokerIsNeverLost) {
    World world(4);
    world.cluster.create_topic("t", 8, 3);
    drain(world, "2");
    world.cluster.fence(2);
    world.run(2h);
    EXPECT_EQ(world.last.reason, "broker 2 is drained");
    EXPECT_EQ(world.moves, 0);
}

TEST(Balance, RunningDrainedBrokerDoesNotStopARepair) {
    World world(4);
    world.cluster.create_topic("t", 8, 3);
    drain(world, "2");
    world.cluster.fence(3);
    world.run(1h);
    EXPECT_EQ(world.replicas(), Counts(3, 8));
    EXPECT_EQ(world.last.reason, "broker 2 is drained");
}

TEST(Balance, MoveWithoutALeaderDoesNotStopARepair) {
    World world(3);
    world.cluster.create_topic_on("alone", {{3}});
    world.cluster.create_topic_on("t", {{3, 1}});
    world.reassign({"alone", 0}, controller::nodes({2}));
    world.cluster.fence(3);
    world.run(1h);
    EXPECT_EQ(world.cluster.partition("t", 0).replicas, controller::nodes({2, 1}));
    EXPECT_EQ(world.last.state, State::blocked);
}

TEST(Balance, StuckMoveIsReportedAndYieldsToARepair) {
    World world(3);
    world.cluster.create_topic_on("t", {{1, 2}, {3, 1}});
    world.do_replicas_catch_up = false;
    world.start(4);
    world.reassign({"t", 0}, controller::nodes({1, 4}));
    world.run(20min);
    EXPECT_EQ(world.last.state, State::blocked);
    world.cluster.fence(3);
    world.run(35min);
    EXPECT_EQ(world.cluster.partition("t", 0).replicas, controller::nodes({1, 2}));
    EXPECT_EQ(world.cluster.partition("t", 1).removing_replicas, controller::nodes({3}));
}

TEST(Balance, PartitionsThatCannotMoveDoNotHoldUpOthers) {
    World world(3);
    world.cluster.create_topic_on("alone", {{3}});
    world.cluster.create_topic_on("everywhere", {{1, 2, 3}});
    world.cluster.create_topic_on("t", {{3, 1}});
    world.cluster.fence(3);
    world.run(1h);
    EXPECT_EQ(world.cluster.partition("t", 0).replicas, controller::nodes({2, 1}));
    EXPECT_EQ(world.last.state, State::blocked);
    EXPECT_TRUE(world.last.reason.contains("no leader")) << world.last.reason;
}

TEST(Balance, MovesToALostBrokerAreCancelled) {
    World world(2);
    world.cluster.create_topic("t", 12, 2);
    world.start(3);
    world.do_replicas_catch_up = false;
    world.run(10min);
    ASSERT_TRUE(world.last.is_copying);
    world.cluster.fence(3);
    world.run(1h);
    EXPECT_EQ(world.replicas(), Counts(2, 12));
    EXPECT_EQ(world.last.state, State::balanced);
}

TEST(Balance, CancellationDoesNotLeaveRecordsOnOneBroker) {
    World world(4);
    world.cluster.create_topic_on("t", {{1, 2}});
    world.do_replicas_catch_up = false;
    world.reassign({"t", 0}, controller::nodes({3, 4}));
    world.cluster.change_isr("t", 0, {1, 3});
    world.cluster.fence(4);
    world.run(1h);
    EXPECT_EQ(world.cluster.partition("t", 0).isr, controller::nodes({1, 3}));
    world.cluster.change_isr("t", 0, {1, 2, 3});
    world.run(world.settings.interval);
    EXPECT_EQ(world.cluster.partition("t", 0).replicas, controller::nodes({1, 2}));
}

TEST(Balance, ThrottleExceedsTheTrafficOfMovingPartitions) {
    World world(1);
    world.cluster.create_topic("t", 2);
    for (const std::int32_t index : {0, 1}) world.loads[{"t", index}].bytes_per_second = 100 * megabyte;
    world.start(2);
    world.do_replicas_catch_up = false;
    world.run(20min);
    EXPECT_GT(world.last.bytes_per_second, 105 * megabyte);
    EXPECT_LT(world.last.bytes_per_second, 135 * megabyte);
}

TEST(Balance, FullDiskPrefersAnotherDiskOfItsBroker) {
    World world(2);
    world.cluster.create_topic("t", 18);
    world.disk_sizes[NodeId(1)] = {10 * gigabyte, 10 * gigabyte};
    world.run(1h);
    EXPECT_EQ(world.moves, 2);
    EXPECT_EQ(world.replicas(), Counts(2, 9));
}

TEST(Balance, FullBrokerKeepsFewerReplicas) {
    World world(2);
    world.cluster.create_topic("t", 18);
    world.disk_sizes[NodeId(1)] = {10 * gigabyte};
    world.settings.interval = 5min;
    world.run(2 * Policy::rest_time);
    EXPECT_EQ(world.replicas(), (Counts{7, 11}));
    EXPECT_EQ(world.moves, 2);
    world.disk_sizes[NodeId(2)] = {12 * gigabyte};
    world.run(1h);
    EXPECT_EQ(world.last.state, State::blocked);
}

TEST(Balance, BrokerWithOneFullDiskGetsNoReplicas) {
    World world(2);
    world.cluster.create_topic("t", 12);
    world.start(3);
    world.disk_sizes[NodeId(3)] = {10 * gigabyte, 10'000 * gigabyte};
    world.foreign_percent[NodeId(3)] = 75;
    world.run(1h);
    EXPECT_EQ(world.replicas(), (Counts{6, 6, 0}));
    EXPECT_EQ(world.last.state, State::blocked);
    EXPECT_TRUE(world.last.reason.contains("a disk of broker 3 has no room")) << world.last.reason;
}

TEST(Balance, LaterPlanDoesNotUndoAnEarlierOne) {
    World world(2);
    for (const char* topic : {"a", "b", "c", "d"}) world.cluster.create_topic_on(topic, {{1}});
    world.run(1h);
    ASSERT_EQ(world.cluster.partition("a", 0).replicas, controller::nodes({2}));
    for (const char* topic : {"w", "x", "y", "z"}) world.cluster.create_topic_on(topic, {{2}});
    world.run(1h);
    EXPECT_EQ(world.cluster.partition("a", 0).replicas, controller::nodes({2}));
    EXPECT_EQ(world.replicas(), Counts(2, 4));
}

TEST(Balance, ReturnedRackGetsAReplicaOfEachPartition) {
    World world(0);
    for (const std::int32_t id : {1, 2, 3, 4, 5, 6}) world.start(id, id <= 3 ? "a" : "b");
    world.start(7, "c");
    world.cluster.create_topic("t", 24, 3);
    world.cluster.fence(7);
    world.run(2h);
    ASSERT_EQ(world.replicas(), Counts(6, 12));
    world.start(7, "c");
    world.forget_moves();
    world.run(2h);
    EXPECT_EQ(world.replicas(), (Counts{8, 8, 8, 8, 8, 8, 24}));
    EXPECT_EQ(world.last.state, State::balanced) << world.last.reason;
}

TEST(Balance, RacksStartNoMoveUntilAllBrokersHaveOne) {
    World world(0);
    for (const std::int32_t id : {1, 2}) world.start(id, "a");
    for (const std::int32_t id : {3, 4}) world.start(id, std::nullopt);
    world.cluster.create_topic_on("t", {{1, 2}, {3, 4}});
    world.run(1h);
    EXPECT_EQ(world.moves, 0);
    EXPECT_EQ(world.last.state, State::balanced);
}

TEST(Balance, LostBrokerBesideACordonedOneBlocks) {
    World world(4);
    world.cluster.create_topic_on("t", {{1, 2}});
    world.cordoned = {NodeId(1)};
    world.cluster.fence(2);
    world.run(1h);
    EXPECT_EQ(world.last.state, State::blocked);
    EXPECT_TRUE(world.last.reason.contains("cordoned")) << world.last.reason;
}

/// Lets broker 1 fence itself, with 10 of its 20 GiB in replicas and the rest in other files.
void fill_first_broker(World& world) {
    world.disk_sizes[NodeId(1)] = {20 * gigabyte};
    world.foreign_percent[NodeId(1)] = 55;
    world.responding = {NodeId(1)};
    world.cluster.fence(1);
}

TEST(Balance, BrokerThatAFullDiskHasFencedIsRelievedAtOnce) {
    World world(3);
    world.cluster.create_topic_on("t", std::vector(10, std::vector{1, 2}));
    fill_first_broker(world);
    world.run(world.settings.interval);
    EXPECT_EQ(world.last.started.cause, Cause::full_disk);
    world.run(10min);
    EXPECT_EQ(world.replicas(), (Counts{4, 10, 6}));
    EXPECT_EQ(world.last.state, State::waiting);
}

TEST(Balance, FencedBrokerAlsoGivesUpReplicasThatAreTinyForItsDisk) {
    World world(3);
    world.cluster.create_topic_on("t", std::vector(10, std::vector{1, 2}));
    world.cluster.create_topic_on("u", std::vector(1, std::vector{3}));
    fill_first_broker(world);
    world.disk_sizes[NodeId(1)] = {20'000 * gigabyte};
    world.foreign_percent[NodeId(1)] = 100;
    world.run(10min);
    EXPECT_EQ(world.replicas(), (Counts{10, 11}));
}

TEST(Balance, StuckMoveDoesNotHoldUpTheReliefAgain) {
    World world(3);
    world.settings.max_moves = 1;
    world.cluster.create_topic_on("t", std::vector(10, std::vector{1, 2}));
    world.do_replicas_catch_up = false;
    fill_first_broker(world);
    std::vector<TopicPartition> started;
    for (int round = 0; round < 200 && started.size() < 2; ++round) {
        world.run(world.settings.interval);
        for (const auto& [name, move] : world.last.started.moves) started.push_back(name);
    }
    ASSERT_EQ(started.size(), 2U);
    EXPECT_NE(started.front(), started.back());
}

TEST(Balance, FullBrokerThatCannotBeRelievedBlocks) {
    for (const std::int64_t percent : {80, 100}) {
        World world(2);
        world.settings.disk_percent = percent;
        world.cluster.create_topic("t", 10, 2);
        fill_first_broker(world);
        world.run(world.settings.interval);
        EXPECT_EQ(world.last.state, State::blocked);
        EXPECT_TRUE(world.last.reason.starts_with("0 of broker 1 is")) << world.last.reason;
    }
}

TEST(Balance, RestartingBrokerAboveTheLimitStartsNoMove) {
    World world(3);
    world.cluster.create_topic_on("t", std::vector(10, std::vector{1, 2}));
    fill_first_broker(world);
    world.foreign_percent[NodeId(1)] = 40;
    world.run(20min);
    EXPECT_EQ(world.moves, 0);
}

TEST(Balance, MoveToABrokerThatFillsIsCancelled) {
    World world(3);
    world.cluster.create_topic_on("t", {{2}});
    world.do_replicas_catch_up = false;
    world.reassign({"t", 0}, controller::nodes({1}));
    fill_first_broker(world);
    world.foreign_percent[NodeId(1)] = 100;
    world.run(world.settings.interval);
    EXPECT_EQ(world.cluster.partition("t", 0).replicas, controller::nodes({2}));
}

TEST(Balance, LastingTrafficSpreadsLeadersAndABurstDoesNot) {
    World world(3);
    world.cluster.create_topic("t", 18, 3);
    const auto heat_first_broker = [&world](std::int64_t rate) {
        world.for_each([&](const TopicPartition& name, const metadata::Partition& partition) {
            world.loads[name].bytes_per_second = partition.leader == NodeId(1) ? rate : megabyte;
        });
    };
    heat_first_broker(megabyte);
    world.run(30min);
    heat_first_broker(1000 * megabyte);
    world.run(2min);
    heat_first_broker(megabyte);
    world.run(1h);
    EXPECT_EQ(world.moves, 0);
    heat_first_broker(10 * megabyte);
    world.run(1h);
    const auto led_traffic = [&world](const auto& name, const auto& partition, NodeId id) {
        return partition.leader == id ? world.loads[name].bytes_per_second / megabyte : 0;
    };
    EXPECT_EQ(world.by_broker(led_traffic), Counts(3, 24));
    EXPECT_EQ(world.leaders(), Counts(3, 6));
}

/// Brokers come and go, and so does the balancer with its memory. After each change the cluster must come to rest.
void run_history(std::uint64_t seed) {
    const std::int32_t racks = seed % 3 == 0 ? 3 : 1;
    const bool has_small_disk = seed % 4 == 0;
    World world(3, seed, racks);
    for (std::int32_t topic = world.draw(1, 5); topic > 0; --topic)
        world.cluster.create_topic(std::to_string(topic), world.draw(1, 12),
                                   static_cast<std::int16_t>(world.draw(2, 3)));
    world.for_each([&world](const TopicPartition& name, const auto&) {
        world.loads[name] = {world.draw(0, 8) * gigabyte, world.draw(0, 4) == 0 ? world.draw(1, 20) * megabyte : 1000};
    });
    if (has_small_disk) world.disk_sizes[NodeId(1)] = {world.draw(20, 100) * gigabyte, world.draw(1, 50) * gigabyte};
    std::vector<std::int32_t> running{1, 2, 3};
    for (std::int32_t next = 4; next < 8 && !testing::Test::HasFailure(); ++next) {
        if (running.size() > 4 && world.draw(0, 1) == 0) {
            const auto lost = running.begin() + world.draw(0, 4);
            world.cluster.fence(*lost);
            running.erase(lost);
        } else {
            world.start(running.emplace_back(next));
        }
        world.forget_moves();
        world.run(2h);
        // Traffic that wavers around its limit may pass it at any time.
        if (world.last.state == State::moving) world.run(10min);
        EXPECT_EQ(world.replicas().size(), running.size());
        EXPECT_TRUE(world.last.state == State::balanced || has_small_disk) << world.last.reason;
        EXPECT_TRUE(racks > 1 || has_small_disk ||
                    (is_within_a_tenth(world.replicas()) && is_within_a_tenth(world.leaders())))
            << testing::PrintToString(world.replicas()) << testing::PrintToString(world.leaders());
        world.replace_balancer();
        world.run(40min);
    }
}

TEST(Balance, RandomHistoriesComeToRest) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): there is one thread.
    const std::uint64_t first = std::getenv("MOLDAU_SOAK") != nullptr ? std::random_device{}() : 1;
    for (std::uint64_t seed = first; seed < first + 12 && !HasFailure(); ++seed) {
        SCOPED_TRACE(fmt::format("seed {}", seed));
        run_history(seed);
    }
}

}  // namespace
}  // namespace moldau::balance
