#include <gtest/gtest.h>

#include <moldau/protocol/records/remote_log_segment_metadata_record.h>
#include <moldau/protocol/records/remote_log_segment_metadata_update_record.h>
#include <moldau/protocol/writer.h>
#include <moldau/tiering/catalogue.h>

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

TEST(Catalogue, KnowsTopicAfterItsLastSegmentIsDeleted) {
    Catalogue catalogue;
    EXPECT_FALSE(catalogue.knows_topic(topic_id));
    for (const SegmentState state : {copy_started, delete_started, delete_finished})
        ASSERT_TRUE(catalogue.replay(value_of(state)));
    EXPECT_TRUE(catalogue.knows_topic(topic_id));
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
