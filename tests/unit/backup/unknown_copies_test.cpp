#include <gtest/gtest.h>

#include <moldau/backup/restoration.h>
#include <moldau/backup/unknown_copies.h>
#include <moldau/tiering/copier.h>

namespace moldau::backup {
namespace {

using Ranges = std::vector<tiering::OffsetRange>;

constexpr Uuid own_process = Uuid::from_halves(0x1'4000, 1);
constexpr Uuid unknown_process = Uuid::from_halves(0x2'4000, 2);
constexpr Timestamp before_backup{50};
constexpr Timestamp backup_time{100};
constexpr Timestamp after_backup{150};

Ranges one_range(std::int64_t start, std::int64_t end) {
    return {{Offset(start), Offset(end)}};
}

/// The backup promises remote segments for the offsets 100 to 299.
class UnknownCopiesTest : public testing::Test {
 protected:
    UnknownCopiesTest() { listed.copiers.add_process(own_process); }

    void add(const Uuid& process, std::int64_t start, std::int64_t end, Timestamp copied_at = before_backup) {
        const Uuid id = tiering::new_segment_id(process, segments.size(), 0);
        segments.push_back({.segment = {"t", TopicId(), PartitionIndex(0), Offset(start), id},
                            .end = Offset(end),
                            .max_timestamp = no_timestamp,
                            .copied_at = copied_at});
    }

    UnknownCopies drop(bool keeps_unconfirmed = false) {
        KnownCopies known;
        known.add(listed, backup_time);
        return drop_unknown_copies(segments, known, {.start = Offset(100), .copied_end = Offset(300)},
                                   keeps_unconfirmed);
    }

    std::vector<tiering::Manifest> segments;
    OwnCopies listed;
};

TEST_F(UnknownCopiesTest, SegmentsOfKnownCopiersAndWithoutOneStay) {
    add(own_process, 100, 300);
    add(own_process, 300, 400, after_backup);
    add(unknown_process, 400, 500);
    segments.back().segment.id = tiering::without_copier(segments.back().segment.id);
    drop();
    EXPECT_EQ(segments.size(), 3U);
}

TEST_F(UnknownCopiesTest, SegmentsFromBeforeTheBackupAreForeign) {
    add(own_process, 100, 300);
    add(unknown_process, 0, 100);
    add(unknown_process, 100, 350);
    add(unknown_process, 350, 400);
    EXPECT_EQ(drop(true).foreign, one_range(0, 400));
    EXPECT_EQ(segments.size(), 1U);
}

TEST_F(UnknownCopiesTest, LaterSegmentIsUnconfirmedOnlyIfItAddsOffsets) {
    add(own_process, 100, 300);
    add(unknown_process, 150, 250, after_backup);
    add(unknown_process, 250, 400, after_backup);
    const UnknownCopies dropped = drop();
    EXPECT_EQ(dropped.foreign, one_range(150, 250));
    EXPECT_EQ(dropped.unconfirmed, one_range(300, 400));
    EXPECT_EQ(segments.size(), 1U);
}

TEST_F(UnknownCopiesTest, SegmentInAPromisedGapIsUnconfirmed) {
    add(unknown_process, 50, 200);
    add(own_process, 200, 300);
    EXPECT_EQ(drop().unconfirmed, one_range(100, 200));
}

TEST_F(UnknownCopiesTest, IncompleteListProvesNoSegmentForeign) {
    listed.is_complete = false;
    add(own_process, 100, 300);
    add(unknown_process, 300, 400);
    EXPECT_EQ(drop().unconfirmed, one_range(300, 400));
}

TEST_F(UnknownCopiesTest, AcceptedUnconfirmedSegmentStays) {
    add(unknown_process, 300, 400, after_backup);
    EXPECT_TRUE(drop(true).unconfirmed.empty());
    EXPECT_EQ(segments.size(), 1U);
}

TEST_F(UnknownCopiesTest, RestoredSegmentNeverNamesACopier) {
    add(own_process, 100, 300);
    tiering::Manifest segment = segments.front();
    for (const TopicId topic : {Uuid::from_halves(0x3'4000, 3), Uuid::from_halves(0x4'4000, 4)}) {
        segment = restored_segment(segment, "t", topic);
        EXPECT_FALSE(tiering::has_copier(segment.segment.id));
    }
}

}  // namespace
}  // namespace moldau::backup
