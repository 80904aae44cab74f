#include <gtest/gtest.h>

#include <moldau/protocol/records/remote_log_segment_metadata_record.h>
#include <moldau/protocol/records/remote_log_segment_metadata_update_record.h>
#include <moldau/protocol/writer.h>
#include <moldau/tiering/catalogue.h>

#include "copies.h"

namespace moldau::tiering {
namespace {

using enum SegmentState;

constexpr Uuid segment_id = Uuid::from_halves(1, 2);
constexpr TopicId topic_id = Uuid::from_halves(3, 4);

template <class Record>
Bytes value_of(Record record, SegmentState state) {
    record.remote_log_segment_id.id = segment_id;
    record.remote_log_segment_id.topic_id_partition.id = topic_id;
    record.remote_log_segment_state = std::to_underlying(state);
    protocol::Writer writer;
    record.encode(writer, 0);
    Bytes value{1, static_cast<std::uint8_t>(Record::record_key), 0};
    value.insert(value.end(), writer.view().begin(), writer.view().end());
    return value;
}

Bytes value_of(SegmentState state) {
    return state == copy_started ? value_of(protocol::RemoteLogSegmentMetadataRecord(), state)
                                 : value_of(protocol::RemoteLogSegmentMetadataUpdateRecord(), state);
}

std::optional<SegmentState> state_after(const std::vector<SegmentState>& states) {
    Catalogue catalogue;
    for (const SegmentState state : states) EXPECT_TRUE(catalogue.replay(value_of(state)));
    return catalogue.segments().empty() ? std::nullopt : std::optional(catalogue.segments().at(segment_id)->state);
}

TEST(Catalogue, FollowsOnlyTheTransitionsThatKafkaAllows) {
    EXPECT_EQ(state_after({copy_started, copy_finished, copy_started}), copy_finished);
    EXPECT_EQ(state_after({copy_started, delete_started, copy_finished}), delete_started);
    EXPECT_EQ(state_after({copy_started, copy_finished, delete_finished}), copy_finished);
    EXPECT_EQ(state_after({copy_started, delete_started, delete_finished, copy_finished}), std::nullopt);
    EXPECT_EQ(state_after({copy_finished}), std::nullopt);
}

TEST(Catalogue, OnlyTheEndOfACopyFinishesASegment) {
    EXPECT_EQ(finished_segment(value_of(copy_finished)), segment_id);
    for (const SegmentState state : {copy_started, delete_started, delete_finished})
        EXPECT_FALSE(finished_segment(value_of(state)));
    EXPECT_FALSE(finished_segment({}));
}

TEST(Catalogue, KnowsTopicAfterItsLastSegmentIsDeleted) {
    Catalogue catalogue;
    EXPECT_FALSE(catalogue.knows_topic(topic_id));
    for (const SegmentState state : {copy_started, delete_started, delete_finished})
        ASSERT_TRUE(catalogue.replay(value_of(state)));
    EXPECT_TRUE(catalogue.knows_topic(topic_id));
}

class DeletionsTest : public testing::Test {
 protected:
    void record(const RemoteSegment& segment, SegmentState state, std::int64_t time = 0) {
        ASSERT_TRUE(catalogue.replay(encode_change(segment, state, NodeId(1), Timestamp(time))));
    }
    RemoteSegment finish(const Epochs& epochs, std::int64_t end) {
        RemoteSegment segment = copy_of(epochs, end);
        record(segment, copy_started);
        record(segment, copy_finished);
        return segment;
    }
    const Copies& copies() const { return catalogue.partitions().begin()->second; }
    std::vector<std::int64_t> due(std::int64_t now, std::int64_t delay_ms, std::size_t count = 10) const {
        std::vector<std::int64_t> starts;
        for (const SegmentPtr& each : catalogue.deletions().due(Timestamp(now), delay_ms, count))
            starts.push_back(each->name.start.value());
        return starts;
    }

    Catalogue catalogue;
};

TEST_F(DeletionsTest, DeletedCopyLeavesItsPartitionAndIsDueAfterTheDelay) {
    const RemoteSegment first = finish({{0, 0}}, 10);
    const RemoteSegment second = finish({{0, 10}}, 20);
    record(second, delete_started, 1000);
    record(first, delete_started, 2000);
    record(second, delete_started, 3000);
    EXPECT_TRUE(copies().segments.empty());
    EXPECT_EQ(copies().deleted_end, Offset(20));
    EXPECT_EQ(due(1499, 500), std::vector<std::int64_t>());
    EXPECT_EQ(due(1500, 500), (std::vector<std::int64_t>{10}));
    EXPECT_EQ(due(2500, 500), (std::vector<std::int64_t>{10, 0}));
    EXPECT_EQ(due(2500, INT64_MAX), std::vector<std::int64_t>());
    EXPECT_EQ(due(5, 0, 1), (std::vector<std::int64_t>{10}));
}

TEST_F(DeletionsTest, TimesAndBytesCountFinishedCopiesUntilTheirRemoval) {
    const RemoteSegment finished = finish({{0, 0}}, 10);
    const RemoteSegment unfinished = copy_of({{0, 10}}, 20);
    record(unfinished, copy_started);
    record(unfinished, delete_started, 500);
    record(finished, delete_started, 1000);
    EXPECT_EQ(catalogue.deletions().size_bytes(), finished.size_bytes);
    EXPECT_EQ(catalogue.deletions().topics().at(topic_id).deleted_at, std::multiset{Timestamp(1000)});
    record(finished, delete_finished);
    EXPECT_EQ(catalogue.deletions().size_bytes(), 0U);
    EXPECT_TRUE(catalogue.deletions().topics().empty());
    EXPECT_EQ(due(1000, 1), (std::vector<std::int64_t>{10}));
}

TEST_F(DeletionsTest, ReplacedCopyDoesNotCountAsDeletedRecords) {
    const RemoteSegment damaged = finish({{0, 10}, {2, 15}}, 20);
    finish({{0, 5}}, 12);
    finish({{0, 12}, {2, 15}}, 25);
    record(damaged, delete_started);
    EXPECT_EQ(copies().deleted_end, Offset(0));
}

TEST_F(DeletionsTest, PartialOrForeignCopiesReplaceNothing) {
    const RemoteSegment first = finish({{0, 0}}, 10);
    const RemoteSegment second = finish({{0, 10}}, 20);
    finish({{0, 5}}, 11);
    finish({{0, 11}, {1, 15}}, 25);
    record(first, delete_started);
    EXPECT_EQ(copies().deleted_end, Offset(10));
    record(second, delete_started);
    EXPECT_EQ(copies().deleted_end, Offset(20));
}

TEST(Catalogue, RecordedLocationWinsOverTheSettings) {
    Catalogue catalogue;
    protocol::RemoteLogSegmentMetadataUpdateRecord finished;
    finished.custom_metadata = Bytes{3, 0, 1, 42, 1, 3, 3, 'p', '/', 2, 2, 2, 'k'};
    ASSERT_TRUE(catalogue.replay(value_of(copy_started)));
    ASSERT_TRUE(catalogue.replay(value_of(finished, copy_finished)));
    EXPECT_EQ(catalogue.segments().at(segment_id)->key_of(ObjectKind::log, "new/"), "p/k.log");
}

TEST(Catalogue, CutOrUnknownRecordIsRejected) {
    Catalogue catalogue;
    Bytes value = value_of(copy_started);
    for (std::size_t size = 0; size < value.size(); ++size)
        EXPECT_EQ(catalogue.replay(ByteView(value).first(size)).error().code, Errc::corrupt);
    value[2] = 1;
    EXPECT_EQ(catalogue.replay(value).error().code, Errc::unsupported);
    EXPECT_TRUE(catalogue.segments().empty());
}

}  // namespace
}  // namespace moldau::tiering
