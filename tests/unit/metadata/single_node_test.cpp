#include <gtest/gtest.h>

#include <moldau/metadata/configs.h>
#include <moldau/metadata/single_node.h>

namespace moldau::metadata {
namespace {

const Properties single_node{{"process.roles", "broker,controller"},
                             {"controller.quorum.bootstrap.servers", "127.0.0.1:9093"}};

Properties with(Properties more) {
    more.insert(single_node.begin(), single_node.end());
    return more;
}

Image with_brokers(std::int32_t count) {
    Image image;
    for (std::int32_t id = 1; id <= count; ++id) image.brokers.set(NodeId(id), {});
    return image;
}

std::int16_t offsets_topic_replicas(const Image& image, const Properties& file) {
    return internal_topic_replicas(image, file, "offsets.topic.replication.factor");
}

TEST(OffsetsTopicReplicas, SingleNodeGetsOneUnlessSettingSaysOtherwise) {
    EXPECT_EQ(offsets_topic_replicas(with_brokers(1), single_node), 1);
    EXPECT_EQ(offsets_topic_replicas(with_brokers(1), {}), 1);
    EXPECT_EQ(offsets_topic_replicas(with_brokers(1), with({{"offsets.topic.replication.factor", "3"}})), 3);
}

TEST(OffsetsTopicReplicas, LargerClusterKeepsKafkasDefault) {
    EXPECT_EQ(offsets_topic_replicas(with_brokers(2), single_node), 3);
    // The first node of a cluster whose others have not registered yet.
    for (const auto& [key, value] : Properties{{"controller.quorum.voters", "1@a:9093,2@b:9093,3@c:9093"},
                                               {"controller.quorum.bootstrap.servers", "a:9093,b:9093"},
                                               {"process.roles", "broker"}})
        EXPECT_EQ(offsets_topic_replicas(with_brokers(1), {{key, value}}), 3) << key;
}

TEST(UnreachableReplicationFactors, AreNamedForSingleNodeOnly) {
    const Properties factors{{"offsets.topic.replication.factor", "3"}, {"default.replication.factor", "2"}};
    const auto warnings = review_properties(with(factors)).warnings;
    ASSERT_EQ(warnings.size(), 2U);
    EXPECT_TRUE(warnings[0].starts_with("offsets.topic.replication.factor=3 needs 3 brokers")) << warnings[0];
    EXPECT_TRUE(warnings[1].starts_with("default.replication.factor=2 needs 2 brokers")) << warnings[1];
    EXPECT_TRUE(unreachable_replication_factors(single_node).empty());

    Properties of_cluster = factors;
    of_cluster["controller.quorum.voters"] = "1@a:9093,2@b:9093,3@c:9093";
    EXPECT_TRUE(unreachable_replication_factors(of_cluster).empty());
}

}  // namespace
}  // namespace moldau::metadata
