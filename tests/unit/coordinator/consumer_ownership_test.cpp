// All interleavings of three members and four partitions up to a depth: no partition ever has two owners, and a group
// that is left alone becomes stable with each partition assigned once.

#include <array>
#include <deque>
#include <set>

#include "consumer_world.h"
#include "machines/group/consumer/consumer_protocol.h"
#include "machines/group/consumer/consumer_records.h"

namespace moldau::coordinator {
namespace {

constexpr int partitions = 4;
constexpr std::size_t depth = 5;
/// Worlds after more steps are not followed until they are stable, which costs most of the time.
constexpr std::size_t settled_depth = 3;

enum class Action : std::uint8_t {
    beat,
    beat_without_answer,  ///< the coordinator decides, and the member does not learn it
    leave,
};
constexpr std::array all_actions = {Action::beat, Action::beat_without_answer, Action::leave};

struct World {
    ConsumerGroup group;
    std::array<Consumer, 3> consumers{Consumer{.id = "a"}, Consumer{.id = "b"}, Consumer{.id = "c"}};
};

/// Epochs count by their distance from the group's: worlds that differ in nothing else go on in the same way.
std::string fingerprint(const World& world) {
    std::string text = fmt::format("{}", world.group.epoch() - world.group.target_epoch());
    const auto age = [&](std::int32_t epoch) { return epoch <= 0 ? 1000 : world.group.epoch() - epoch; };
    for (const auto& [id, member] : world.group.members()) {
        const MemberProgress& progress = member.progress;
        text += fmt::format("|{} {} {} {}", id, age(progress.epoch), age(progress.previous_epoch),
                            std::to_underlying(progress.state));
        for (const auto* held : {&progress.assigned, &progress.revoking}) {
            text += ':';
            for (const auto& [topic, assigned] : *held)
                for (const AssignedPartition& partition : assigned) text += fmt::format("{},", partition.index.value());
        }
        text += ':';
        if (const SharedAssignment target = world.group.target_of(id))
            for (const AssignedTopic& topic : *target)
                for (const PartitionIndex index : topic.partitions) text += fmt::format("{},", index.value());
    }
    for (const Consumer& consumer : world.consumers) {
        text += fmt::format("|{} {}:", age(consumer.epoch), consumer.says_what_it_owns + 2 * consumer.says_all);
        for (const int index : consumer.partitions()) text += fmt::format("{},", index);
    }
    return text;
}

class ConsumerOwnership : public testing::Test {
 protected:
    ConsumerOwnership() { options.consumer.assignment_interval.default_ms = 0; }

    void act(World& world, Consumer& consumer, Action action) const {
        if (action == Action::leave) {
            if (consumer.epoch == 0) return;
            consumer.epoch = -1;
        }
        HeartbeatAnswer response = send(world, consumer);
        if (action == Action::beat) ConsumerWorld::take(consumer, response);
        if (action == Action::leave) consumer.forget_all();
        if (action == Action::beat_without_answer) consumer.says_all = true;
    }
    HeartbeatAnswer send(World& world, const Consumer& consumer) const {
        Group group{.id = "g"};
        group.managed = std::make_unique<ConsumerGroup>(std::move(world.group));
        Timers timers;
        const Context context{.now_ms = 0, .wall_time = Timestamp(1), .random = [] { return 1; }, .image = image};
        GroupOutput out;
        Turn turn{options, timers, context, out};
        protocol::ConsumerGroupHeartbeatRequest request = requests.request_of(consumer);
        const auto response =
            consumer::heartbeat(turn, &group, request, {.client_id = "c", .host = "h", .api_version = 1});
        for (const Record& record : out.records) {
            const auto key = read_key(record.key);
            if (record.value) {
                EXPECT_TRUE(group.managed->replay(*key, *record.value, Timestamp(0)));
            } else {
                group.managed->replay_tombstone(*key);
            }
        }
        world.group = std::move(*group.as<ConsumerGroup>());
        return response;
    }
    static bool has_two_owners(const World& world) {
        std::set<int> owned;
        std::size_t count = 0;
        for (const Consumer& consumer : world.consumers) {
            const std::set<int> partitions_of_consumer = consumer.partitions();
            owned.insert(partitions_of_consumer.begin(), partitions_of_consumer.end());
            count += partitions_of_consumer.size();
        }
        return owned.size() != count;
    }
    void expect_settles(World world) const {
        std::size_t owned = 0;
        for (int round = 0; round < 8; ++round) {
            owned = 0;
            for (Consumer& consumer : world.consumers) {
                act(world, consumer, Action::beat);
                ASSERT_FALSE(has_two_owners(world));
                owned += consumer.partitions().size();
            }
        }
        ASSERT_EQ(world.group.state_name(), "Stable") << fingerprint(world);
        ASSERT_EQ(owned, partitions) << fingerprint(world);
    }

    GroupOptions options;
    ConsumerWorld requests;
    std::shared_ptr<const metadata::Image> image = image_of({{"orders", partitions}}, 1);
};

TEST_F(ConsumerOwnership, NoInterleavingGivesAPartitionToTwoMembers) {
    std::set<std::string> seen;
    std::deque<std::pair<World, std::size_t>> open;
    open.emplace_back(World(), 0);
    while (!open.empty()) {
        const auto [world, steps] = std::move(open.front());
        open.pop_front();
        for (std::size_t i = 0; i < world.consumers.size(); ++i) {
            for (const Action action : all_actions) {
                World next = world;
                act(next, next.consumers[i], action);
                ASSERT_FALSE(has_two_owners(next)) << fingerprint(world) << " -> " << fingerprint(next);
                if (!seen.insert(fingerprint(next)).second) continue;
                if (steps < settled_depth) expect_settles(next);
                if (steps + 1 < depth) open.emplace_back(std::move(next), steps + 1);
            }
        }
    }
    EXPECT_GT(seen.size(), 1000U);
}

}  // namespace
}  // namespace moldau::coordinator
