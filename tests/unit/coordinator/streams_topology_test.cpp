// The partition counts that a topology gets, and the topologies that get none.

#include "machines/group/streams/layout.h"
#include "streams_world.h"

namespace moldau::coordinator {
namespace {

class StreamsTopology : public testing::Test {
 protected:
    using Counts = streams::Layout::Counts;

    Result<streams::Layout> lay_out(const std::map<std::string, int>& topics) const {
        return streams::lay_out(streams::Topology(topology), *image_of(topics, 1));
    }
    std::optional<StreamsStatus> status(const std::map<std::string, int>& topics) const {
        const auto problem = lay_out(topics).value().problem;
        return problem ? std::optional(problem->status) : std::nullopt;
    }
    /// Subtopology 1 joins `words` with the topic `dictionary`.
    void add_join() {
        topology.subtopologies[1].source_topics = {"dictionary"};
        auto& group = topology.subtopologies[1].copartition_groups.emplace_back();
        group.source_topics = {0};
        group.repartition_source_topics = {0};
    }

    StreamsRequest::Topology topology = word_count();
};

TEST_F(StreamsTopology, InternalTopicsAreAsWideAsTheWidestInput) {
    topology.subtopologies[0].source_topics.emplace_back("more-lines");
    topology.subtopologies[1].state_changelog_topics[0].topic_configs = {{"cleanup.policy", "compact"}};
    const streams::Layout layout = lay_out({{"lines", 2}, {"more-lines", 5}}).value();
    EXPECT_EQ(layout.task_counts, (Counts{{"0", 5}, {"1", 5}}));
    ASSERT_EQ(layout.missing_topics.size(), 2U);
    const auto& changelog = layout.missing_topics[0];
    EXPECT_EQ(changelog.name, "counts");
    EXPECT_EQ(changelog.num_partitions, 5);
    EXPECT_EQ(changelog.replication_factor, -1);
    EXPECT_EQ(changelog.configs.at(0).value, Text("compact"));
}

TEST_F(StreamsTopology, RepartitionTopicKeepsItsOwnCount) {
    topology.subtopologies[1].repartition_source_topics[0].partitions = 7;
    EXPECT_EQ(lay_out({{"lines", 2}}).value().internal_partitions, (Counts{{"counts", 7}, {"words", 7}}));
}

TEST_F(StreamsTopology, ReaderMayBeListedBeforeItsWriter) {
    std::swap(topology.subtopologies[0].subtopology_id, topology.subtopologies[1].subtopology_id);
    topology.subtopologies[1].repartition_sink_topics = {"totals"};
    add_subtopology(topology).repartition_source_topics = {internal_topic("totals")};
    EXPECT_EQ(lay_out({{"lines", 3}}).value().internal_partitions.at("totals"), 3);
}

TEST_F(StreamsTopology, CopartitioningOverridesTheWritersCount) {
    add_join();
    EXPECT_EQ(lay_out({{"lines", 8}, {"dictionary", 3}}).value().internal_partitions,
              (Counts{{"counts", 3}, {"words", 3}}));
}

TEST_F(StreamsTopology, ConflictingCountsAreReported) {
    const StreamsStatus wrong = StreamsStatus::incorrectly_partitioned_topics;
    EXPECT_EQ(status({{"lines", 2}, {"words", 2}, {"counts", 2}}), std::nullopt);
    EXPECT_EQ(status({{"lines", 2}, {"words", 2}, {"counts", 3}}), wrong);
    EXPECT_EQ(status({{"lines", 3}, {"words", 2}}), wrong);
    add_join();
    topology.subtopologies[1].repartition_source_topics[0].partitions = 4;
    EXPECT_EQ(status({{"lines", 2}, {"dictionary", 3}}), wrong);
}

TEST_F(StreamsTopology, TooManyTasksCreateNoTopic) {
    topology.subtopologies[1].repartition_source_topics[0].partitions = INT32_MAX;
    const streams::Layout layout = lay_out({{"lines", 2}}).value();
    EXPECT_EQ(layout.problem.value().detail, "The topology has 2147483649 tasks; the limit is 100000.");
    EXPECT_TRUE(layout.missing_topics.empty());
}

TEST_F(StreamsTopology, CycleNeedsAPartitionCount) {
    topology.subtopologies[0].source_topics.clear();
    topology.subtopologies[0].repartition_source_topics = {internal_topic("feedback")};
    topology.subtopologies[1].repartition_sink_topics = {"feedback"};
    EXPECT_TRUE(lay_out({}).error().message.contains("cycle"));
    topology.subtopologies[0].repartition_source_topics[0].partitions = 2;
    EXPECT_EQ(lay_out({}).value().task_counts, (Counts{{"0", 2}, {"1", 2}}));
}

TEST_F(StreamsTopology, DanglingReferencesAreInvalid) {
    topology.subtopologies[0].repartition_sink_topics.clear();
    EXPECT_EQ(lay_out({{"lines", 1}}).error().message, "No subtopology writes the repartition topic words.");
    topology = word_count();
    add_subtopology(topology);
    EXPECT_EQ(lay_out({{"lines", 1}}).error().message, "Subtopology 2 reads no topic.");
    for (const int index : {-1, 1}) {
        topology = word_count();
        topology.subtopologies[0].copartition_groups.emplace_back().source_topics = {static_cast<std::int16_t>(index)};
        EXPECT_FALSE(lay_out({{"lines", 1}})) << index;
    }
}

TEST_F(StreamsTopology, DefectsAreFoundWithoutTopics) {
    EXPECT_EQ(streams::find_defect(topology), std::nullopt);
    const auto has_defect = [](const auto& change) {
        StreamsRequest::Topology changed = word_count();
        change(changed.subtopologies);
        return streams::find_defect(changed).has_value();
    };
    EXPECT_TRUE(has_defect([](auto& all) { all[1].state_changelog_topics[0].partitions = 2; }));
    EXPECT_TRUE(has_defect([](auto& all) { all[1].repartition_source_topics[0].partitions = -1; }));
    EXPECT_TRUE(has_defect([](auto& all) { all[1].subtopology_id = "0"; }));
    EXPECT_TRUE(has_defect([](auto& all) { all[1].subtopology_id = std::string(250, 'x'); }));
    EXPECT_TRUE(has_defect([](auto& all) { all[0].source_topics.resize(streams::max_topic_references); }));
    while (topology.subtopologies.size() <= streams::max_subtopologies) add_subtopology(topology);
    EXPECT_TRUE(streams::find_defect(topology));
}

TEST_F(StreamsTopology, OrderOfSubtopologiesDoesNotCount) {
    std::swap(topology.subtopologies[0], topology.subtopologies[1]);
    EXPECT_TRUE(streams::Topology(topology) == streams::Topology(word_count()));
    topology.epoch = 1;
    EXPECT_FALSE(streams::Topology(topology) == streams::Topology(word_count()));
}

}  // namespace
}  // namespace moldau::coordinator
