#include <algorithm>
#include <random>
#include <ranges>

#include <gtest/gtest.h>

#include <moldau/client/admin/planner.h>

namespace moldau::cli {
namespace {

constexpr std::int64_t gibibyte = std::int64_t{1} << 30;
const PlanGoals balancing{.evens_replicas = true, .evens_leaders = true};

/// Brokers are numbered from 1 and take turns in the racks.
Layout make_layout(int brokers, int racks = 1) {
    Layout layout;
    for (int id = 1; id <= brokers; ++id) layout.brokers[NodeId(id)].rack = std::to_string(id % racks);
    return layout;
}

/// Places the partitions in turn on the brokers 1 to `brokers`. Requires: topics are added in the order of their names.
void add_topic(Layout& layout, const std::string& topic, int partitions, int factor, int brokers,
               std::int64_t size_bytes = 1) {
    for (int index = 0; index < partitions; ++index) {
        BrokerIds replicas;
        for (int i = 0; i < factor; ++i) replicas.emplace_back((index + i) % brokers + 1);
        layout.partitions.push_back({{topic, index}, replicas, size_bytes});
    }
}

Layout after_moves(Layout layout, const Moves& moves) {
    for (LayoutPartition& partition : layout.partitions)
        if (moves.contains(partition.name)) partition.replicas = moves.at(partition.name).to;
    return layout;
}

enum class Measure { replicas, leaders, bytes };

std::map<NodeId, std::int64_t> measure(const Layout& layout, Measure what, std::string_view topic = {}) {
    std::map<NodeId, std::int64_t> loads;
    for (const auto& [id, broker] : layout.brokers) loads[id];
    for (const LayoutPartition& partition : layout.partitions)
        for (const NodeId id : partition.replicas)
            if ((topic.empty() || partition.name.topic == topic) &&
                (what != Measure::leaders || id == partition.replicas.front()))
                loads[id] += what == Measure::bytes ? partition.size_bytes : 1;
    return loads;
}

std::int64_t spread(const Layout& layout, Measure what, std::string_view topic = {}) {
    const auto loads = measure(layout, what, topic);
    const auto [least, most] = std::ranges::minmax(std::views::values(loads));
    return most - least;
}

std::size_t count_copies(const Moves& moves) {
    std::size_t copies = 0;
    for (const auto& [name, move] : moves) copies += move.added().size();
    return copies;
}

std::size_t count_racks(const Layout& layout, const BrokerIds& replicas) {
    std::set<std::string> racks;
    for (const NodeId id : replicas) racks.insert(layout.brokers.at(id).rack);
    return racks.size();
}

std::string refusal_of(const Layout& layout, const PlanGoals& goals) {
    const Result<Moves> moves = plan_moves(layout, goals);
    return moves ? "none" : moves.error().message;
}

TEST(PlannerTest, NewBrokersGetTheirShareOfEveryTopicAndNoMoreIsCopied) {
    Layout layout = make_layout(5);
    add_topic(layout, "__consumer_offsets", 50, 3, 3);
    add_topic(layout, "orders", 10, 3, 3);
    const Moves moves = plan_moves(layout, balancing).value();
    const Layout balanced = after_moves(layout, moves);
    EXPECT_EQ(count_copies(moves), 72U);
    EXPECT_EQ(spread(balanced, Measure::replicas), 0);
    EXPECT_EQ(spread(balanced, Measure::leaders), 0);
    EXPECT_LE(spread(balanced, Measure::replicas, "orders"), 1);
    EXPECT_LE(spread(balanced, Measure::leaders, "orders"), 2);
}

TEST(PlannerTest, SingleNodeGrowsToThreeWithEvenLeaders) {
    Layout layout = make_layout(3);
    add_topic(layout, "orders", 6, 1, 1);
    PlanGoals goals = balancing;
    goals.replication_factors["orders"] = 3;
    const Layout grown = after_moves(layout, plan_moves(layout, goals).value());
    EXPECT_EQ(measure(grown, Measure::replicas).at(NodeId(3)), 6);
    EXPECT_EQ(spread(grown, Measure::leaders), 0);
}

TEST(PlannerTest, LowerFactorKeepsLeadersAndRacksAndOtherTopics) {
    Layout layout = make_layout(4, 2);
    add_topic(layout, "a", 8, 3, 4);
    add_topic(layout, "b", 8, 1, 1);
    const Moves moves = plan_moves(layout, {.replication_factors = {{"a", 2}}}).value();
    EXPECT_EQ(moves.size(), 8U);
    EXPECT_EQ(count_copies(moves), 0U);
    for (const auto& [name, move] : moves) {
        EXPECT_EQ(move.to.front(), move.from.front());
        EXPECT_EQ(count_racks(layout, move.to), 2U);
    }
}

TEST(PlannerTest, DecommissionCopiesOnlyTheReplicasOfTheLeavingBroker) {
    Layout layout = make_layout(5);
    add_topic(layout, "orders", 40, 2, 5);
    layout.brokers[NodeId(5)].state = LayoutBroker::State::stopped;
    const Moves moves = plan_moves(layout, {.leaving = {NodeId(5)}, .evens_leaders = true}).value();
    Layout rest = after_moves(layout, moves);
    rest.brokers.erase(NodeId(5));
    EXPECT_EQ(count_copies(moves), 16U);
    EXPECT_EQ(spread(rest, Measure::replicas), 0);
    EXPECT_EQ(spread(rest, Measure::leaders), 0);
}

TEST(PlannerTest, LargePartitionsAreExchangedForSmallOnes) {
    Layout layout = make_layout(2);
    add_topic(layout, "orders", 8, 1, 2);
    for (LayoutPartition& partition : layout.partitions)
        if (partition.replicas.front() == NodeId(1)) partition.size_bytes = gibibyte;
    const Moves moves = plan_moves(layout, balancing).value();
    EXPECT_EQ(spread(after_moves(layout, moves), Measure::bytes), 0);
    EXPECT_EQ(count_copies(moves), 4U);
}

TEST(PlannerTest, BrokerGetsNoMoreThanItHasRoomFor) {
    Layout layout = make_layout(2);
    add_topic(layout, "orders", 10, 1, 1, gibibyte);
    layout.brokers[NodeId(2)].room_bytes = 2 * gibibyte;
    EXPECT_EQ(count_copies(plan_moves(layout, balancing).value()), 2U);
    EXPECT_EQ(refusal_of(layout, {.leaving = {NodeId(1)}}),
              "no broker has room for partition 2 of topic 'orders', which has 1025 MiB");
}

TEST(PlannerTest, PartitionsOfCordonedBrokerStay) {
    Layout layout = make_layout(4);
    add_topic(layout, "orders", 6, 2, 2);
    layout.brokers[NodeId(2)].state = LayoutBroker::State::cordoned;
    EXPECT_TRUE(plan_moves(layout, balancing).value().empty());
    EXPECT_TRUE(refusal_of(layout, {.leaving = {NodeId(1)}}).contains("broker 2 is cordoned"));
}

TEST(PlannerTest, ImpossiblePlansNameTheirReason) {
    Layout layout = make_layout(3);
    add_topic(layout, "orders", 3, 3, 3);
    EXPECT_TRUE(refusal_of(layout, {.leaving = {NodeId(3)}}).contains("needs 3 brokers for its replicas, but only 2"));
    EXPECT_TRUE(refusal_of(layout, {.replication_factors = {{"orders", 4}}}).contains("needs 4 brokers"));
    layout.brokers[NodeId(4)];
    layout.partitions[1].has_leader = false;
    EXPECT_TRUE(refusal_of(layout, {.leaving = {NodeId(3)}}).contains("has no leader to copy from"));
}

TEST(PlannerTest, RandomLayoutsEndEvenSpreadOverRacksAndStable) {
    for (unsigned seed = 0; seed < 300; ++seed) {
        SCOPED_TRACE(seed);
        std::mt19937 random(seed);
        const int racks = 1 + static_cast<int>(random() % 3);
        const int brokers = racks * (3 + static_cast<int>(random() % 3));
        Layout layout = make_layout(brokers, racks);
        const std::size_t factor = 2 + random() % 2;
        for (char topic = 'a'; topic < 'f'; ++topic) {
            BrokerIds ids;
            for (int id = 1, last = 3 + static_cast<int>(random() % (brokers - 2)); id <= last; ++id)
                ids.emplace_back(id);
            for (int index = 0, count = 5 + static_cast<int>(random() % 30); index < count; ++index) {
                std::ranges::shuffle(ids, random);
                layout.partitions.push_back({{{topic}, index}, {ids.begin(), ids.begin() + std::ptrdiff_t(factor)}, 1});
            }
        }
        const Layout balanced = after_moves(layout, plan_moves(layout, balancing).value());
        for (const LayoutPartition& partition : balanced.partitions) {
            ASSERT_EQ(std::set(partition.replicas.begin(), partition.replicas.end()).size(), factor);
            ASSERT_EQ(count_racks(layout, partition.replicas), std::min<std::size_t>(factor, racks));
        }
        ASSERT_LE(spread(balanced, Measure::replicas), 1);
        ASSERT_LE(spread(balanced, Measure::leaders), 1);
        ASSERT_TRUE(plan_moves(balanced, balancing).value().empty());
    }
}

}  // namespace
}  // namespace moldau::cli
