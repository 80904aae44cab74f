#include <gtest/gtest.h>

#include <moldau/tiering/catalogue.h>
#include <moldau/tiering/copier.h>

#include "copies.h"

namespace moldau::tiering {
namespace {

constexpr Uuid incarnation = Uuid::from_halves(0x0123'4567'89ab'4def, 0x8123'4567'89ab'cdef);
constexpr Uuid other_incarnation = Uuid::from_halves(0x1123'4567'89ab'4def, 1);

TEST(Copier, SegmentIdHasTheProcessAndThenTheSequence) {
    const Uuid id = new_segment_id(incarnation, 2, 0xabcd'ef00'0000'0001);
    EXPECT_EQ(id, Uuid::from_halves(0x0123'4567'89ab'8def, 0x02ab'cdef));
    EXPECT_TRUE(has_copier(id));
    EXPECT_FALSE(has_copier(without_copier(id)));
}

TEST(Copier, IdOfApacheKafkaNamesNone) {
    const Uuid id = Uuid::parse("HgutON0wRk2MKom9P-rsew").value();
    EXPECT_FALSE(has_copier(id));
    EXPECT_EQ(without_copier(id), id);
}

TEST(Copiers, EndedProcessCountsOnlyUpToItsLastCopy) {
    Copiers copiers;
    copiers.add_process(other_incarnation);
    for (const std::uint64_t sequence : {3U, 5U, 4U}) copiers.add(new_segment_id(incarnation, sequence, 0));
    EXPECT_EQ(copiers.last_ids().size(), 2U);
    EXPECT_TRUE(copiers.contains(new_segment_id(incarnation, 1, UINT64_MAX)));
    EXPECT_TRUE(copiers.contains(new_segment_id(incarnation, 5, 0)));
    EXPECT_FALSE(copiers.contains(new_segment_id(incarnation, 6, 0)));
    EXPECT_TRUE(copiers.contains(new_segment_id(other_incarnation, 1'000'000, 0)));
}

TEST(Copiers, CatalogueListsOneUntilItsLastSegmentIsRemoved) {
    using enum SegmentState;
    std::array segments{copy_of({{0, 0}}, 10), copy_of({{0, 10}}, 20)};
    Catalogue catalogue;
    const auto record = [&catalogue](const RemoteSegment& segment, SegmentState state) {
        EXPECT_TRUE(catalogue.replay(encode_change(segment, state, NodeId(1), Timestamp(0))));
    };
    record(copy_of({{0, 20}}, 30), copy_started);
    std::uint64_t sequence = 0;
    for (RemoteSegment& segment : segments) {
        segment.name.id = new_segment_id(incarnation, ++sequence, 0);
        for (const SegmentState state : {copy_started, copy_finished, delete_started}) record(segment, state);
    }
    for (const RemoteSegment& segment : segments) {
        EXPECT_EQ(catalogue.copiers().last_ids(), std::set{segments.back().name.id});
        record(segment, delete_finished);
    }
    EXPECT_TRUE(catalogue.copiers().last_ids().empty());
}

}  // namespace
}  // namespace moldau::tiering
