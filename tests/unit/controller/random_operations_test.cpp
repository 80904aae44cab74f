#include <algorithm>
#include <array>

#include <moldau/metadata/image_writer.h>
#include <moldau/protocol/writer.h>

#include "cluster.h"
#include "support/same_content.h"

namespace moldau::controller {
namespace {

using namespace protocol;

void expect_sound(const metadata::Image& image, const metadata::Partition& partition) {
    ASSERT_EQ(partition.directories.size(), partition.replicas.size());
    const bool may_lack_replicas = image.feature_level(metadata::elr_version_feature) > 0;
    if (!may_lack_replicas) ASSERT_FALSE(partition.isr.empty());
    for (const NodeId node : partition.elr) ASSERT_EQ(std::ranges::count(partition.isr, node), 0);
    if (may_lack_replicas && partition.leader == no_node) ASSERT_EQ(partition.last_known_elr.size(), 1U);
    for (const NodeId node : partition.isr) ASSERT_EQ(std::ranges::count(partition.replicas, node), 1);
    for (const NodeId node : partition.adding_replicas) ASSERT_EQ(std::ranges::count(partition.replicas, node), 1);
    for (const NodeId node : partition.removing_replicas) {
        ASSERT_EQ(std::ranges::count(partition.replicas, node), 1);
        ASSERT_EQ(std::ranges::count(partition.adding_replicas, node), 0);
    }
    const auto is_active = [&](NodeId node) {
        const auto* broker = image.find_broker(node);
        return broker != nullptr && broker->active();
    };
    if (partition.leader == no_node) {
        ASSERT_TRUE(std::ranges::none_of(partition.isr, is_active)) << "one of them could lead";
        const auto could_lead = [&](NodeId node) {
            return is_active(node) && std::ranges::count(partition.replicas, node) > 0;
        };
        if (partition.isr.empty()) ASSERT_TRUE(std::ranges::none_of(partition.elr, could_lead)) << "one could lead";
    } else {
        ASSERT_EQ(std::ranges::count(partition.isr, partition.leader), 1);
        ASSERT_TRUE(is_active(partition.leader));
    }
}

void expect_sound(const metadata::Image& image) {
    ASSERT_EQ(image.topics_by_name.size(), image.topics_by_id.size());
    for (const auto& [name, topic] : image.topics_by_name) {
        ASSERT_EQ(image.find_topic(topic->id), topic);
        ASSERT_FALSE(topic->partitions.empty());
        std::int32_t next = 0;
        for (const auto& [index, partition] : topic->partitions) {
            ASSERT_EQ(index.value(), next++);
            ASSERT_NO_FATAL_FAILURE(expect_sound(image, partition)) << name << '-' << index.value();
        }
    }
    for (const auto& [resource, settings] : image.configs) ASSERT_FALSE(settings.empty());
}

void expect_rising_epochs(const metadata::Image& before, const metadata::Image& after) {
    for (const auto& [id, topic] : after.topics_by_id) {
        for (const auto& [index, partition] : topic->partitions) {
            const metadata::Partition* old = before.find_partition(id, index);
            if (old == nullptr || *old == partition) continue;
            ASSERT_GT(partition.partition_epoch, old->partition_epoch);
            ASSERT_GE(partition.leader_epoch, old->leader_epoch);
            if (partition.leader != old->leader) ASSERT_GT(partition.leader_epoch, old->leader_epoch);
        }
    }
}

class RandomWalk {
 public:
    explicit RandomWalk(std::uint64_t seed)
        : random_(seed), cluster_({{"min.insync.replicas", seed % 3 == 0 ? "1" : "2"}}, seed) {
        if (seed % 2 == 0) cluster_.use_eligible_leaders();
    }

    void step() {
        cluster_.now_ms += static_cast<std::int64_t>(random_() % 1'000);
        heartbeat();
        if (random_() % 256 == 0) cluster_.fail_over();
        switch (random_() % 16) {
            case 0:
                return create();
            case 1:
                return remove();
            case 2:
                return grow();
            case 3:
                return alter();
            case 4:
                return register_broker(some_broker());
            case 5:
                return elect();
            case 6:
                return repeat(
                    [this](Scan& scan) { return cluster_.controller().balance_leaders(cluster_.context(), scan); });
            case 7:
                return repeat([this](Scan& scan) { return cluster_.controller().elect_missing_leaders(scan); });
            case 8:
                return cluster_.append(
                    cluster_.controller().fence_one_stale_broker(cluster_.context()).finish().records);
            case 9:
            case 10:
                return reassign();
            default:
                return change_isr();
        }
    }

    Cluster& cluster() { return cluster_; }
    int completed_reassignments() const { return completed_reassignments_; }

 private:
    using Place = std::pair<std::string, std::int32_t>;

    std::string some_topic() { return fmt::format("topic{}{}", random_() % 2 == 0 ? "." : "_", random_() % 4); }
    std::int32_t some_broker() { return 1 + static_cast<std::int32_t>(random_() % 5); }
    std::vector<std::int32_t> some_brokers() {
        std::vector<std::int32_t> brokers;
        for (std::int32_t id = 1; id <= 5; ++id)
            if (random_() % 2 == 0) brokers.push_back(id);
        std::ranges::shuffle(brokers, random_);
        return brokers;
    }
    std::optional<Place> some_partition() {
        const std::string name = some_topic();
        const metadata::TopicPtr topic = cluster_.image().find_topic(name);
        if (topic == nullptr) return std::nullopt;
        return Place{name, static_cast<std::int32_t>(random_() % topic->partitions.size())};
    }

    /// As the driver does: until nothing is left to change.
    void repeat(const std::function<Records(Scan&)>& change) {
        for (Scan scan{.max_visits = 2}; !scan.is_complete;) cluster_.append(change(scan));
        Scan again;
        ASSERT_TRUE(change(again).empty()) << "it would never end";
    }
    void create() {
        cluster_.create_topic(some_topic(), 1 + static_cast<std::int32_t>(random_() % 5),
                              static_cast<std::int16_t>(1 + random_() % 3));
    }
    void remove() {
        DeleteTopicsRequest request;
        request.topic_names.push_back(Text(some_topic()));
        cluster_.send(request);
    }
    void grow() {
        CreatePartitionsRequest request;
        auto& topic = request.topics.emplace_back();
        topic.name = some_topic();
        topic.count = static_cast<std::int32_t>(random_() % 10);
        topic.assignments.reset();
        cluster_.send(request);
    }
    void alter() {
        struct Setting {
            const char* name;
            const char* value;
        };
        constexpr std::array<Setting, 4> settings{{{"retention.ms", "1000"},
                                                   {"cleanup.policy", "compact"},
                                                   {"cleanup.policy", "1000"},
                                                   {"unclean.leader.election.enable", "true"}}};
        const Setting& setting = settings[random_() % settings.size()];
        IncrementalAlterConfigsRequest request;
        auto& resource = request.resources.emplace_back();
        resource.resource_type = static_cast<std::int8_t>(metadata::ResourceType::topic);
        resource.resource_name = some_topic();
        auto& config = resource.configs.emplace_back();
        config.name = std::string(setting.name);
        config.config_operation = static_cast<std::int8_t>(random_() % 4);
        config.value = Text(std::string(setting.value));
        cluster_.send(request);
    }
    void register_broker(std::int32_t id) { cluster_.send(cluster_.registration(id, random_() % 3)); }
    void heartbeat() {
        const std::int32_t id = some_broker();
        const metadata::BrokerRegistration* broker = cluster_.image().find_broker(NodeId(id));
        if (broker == nullptr || (broker->fenced && broker->in_controlled_shutdown)) return register_broker(id);
        auto request = cluster_.heartbeat_of(id);
        request.want_shut_down = broker->in_controlled_shutdown || random_() % 32 == 0;
        request.want_fence = random_() % 32 == 0;
        cluster_.send(request);
    }
    void reassign() {
        const auto place = some_partition();
        if (!place) return;
        AlterPartitionReassignmentsRequest request;
        auto& topic = request.topics.emplace_back();
        topic.name = place->first;
        auto& partition = topic.partitions.emplace_back();
        partition.partition_index = PartitionIndex(place->second);
        if (random_() % 4 != 0) partition.replicas = nodes(some_brokers());
        cluster_.send(request);
    }
    void elect() {
        ElectLeadersRequest request;
        request.election_type = static_cast<std::int8_t>(random_() % 2);
        request.topic_partitions.reset();
        cluster_.send(request);
    }
    /// The leader proposes all live replicas or any, and sometimes from an old state.
    void change_isr() {
        const auto place = some_partition();
        if (!place) return;
        const metadata::Partition before = cluster_.partition(place->first, place->second);
        if (before.leader == no_node) return;
        const bool only_live = random_() % 4 != 0;
        std::vector<std::int32_t> isr;
        for (const NodeId node : before.replicas) {
            const auto* broker = cluster_.image().find_broker(node);
            if (only_live ? broker != nullptr && broker->active() : random_() % 4 != 0) isr.push_back(node.value());
        }
        auto request = cluster_.isr_change(place->first, place->second, isr);
        if (random_() % 8 == 0) --request.topics.at(0).partitions.at(0).partition_epoch;
        cluster_.send(request);
        const metadata::Partition& after = cluster_.partition(place->first, place->second);
        if (!before.adding_replicas.empty() && after.adding_replicas.empty()) ++completed_reassignments_;
    }

    std::mt19937_64 random_;
    Cluster cluster_;
    int completed_reassignments_ = 0;
};

class RandomOperations : public testing::TestWithParam<std::uint64_t> {};

TEST_P(RandomOperations, keep_the_image_sound_and_its_snapshot_equal) {
    RandomWalk walk(GetParam());
    for (int i = 0; i < 2'000; ++i) {
        const metadata::Image before = walk.cluster().image();
        walk.step();
        ASSERT_NO_FATAL_FAILURE(expect_sound(walk.cluster().image())) << "step " << i;
        ASSERT_NO_FATAL_FAILURE(expect_rising_epochs(before, walk.cluster().image())) << "step " << i;
    }
    EXPECT_GT(walk.completed_reassignments(), 0);
    const metadata::Image& image = walk.cluster().image();
    metadata::ImageBuilder from_log;
    for (const VersionedRecord& record : walk.cluster().log) {
        Writer writer;
        encode_metadata_record(record.record, record.version, writer);
        ASSERT_TRUE(from_log.replay_frame(writer.view(), {}).has_value());
    }
    EXPECT_TRUE(metadata::same_content(from_log.image(), image));
    metadata::ImageBuilder from_snapshot;
    for (const VersionedRecord& record : metadata::write_image(image)) {
        Writer writer;
        encode_metadata_record(record.record, record.version, writer);
        ASSERT_TRUE(from_snapshot.replay_frame(writer.view(), {}).has_value());
    }
    EXPECT_TRUE(metadata::same_content(from_snapshot.image(), image));
    EXPECT_GT(walk.cluster().log.size(), 100U);
}

TEST_P(RandomOperations, of_one_seed_give_one_log) {
    RandomWalk first(GetParam());
    RandomWalk second(GetParam());
    for (int i = 0; i < 200; ++i) {
        first.step();
        second.step();
    }
    EXPECT_TRUE(first.cluster().log == second.cluster().log);
}

INSTANTIATE_TEST_SUITE_P(Seeds, RandomOperations, testing::Range<std::uint64_t>(1, 21));

}  // namespace
}  // namespace moldau::controller
