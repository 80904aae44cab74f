#include <gtest/gtest.h>

#include <moldau/protocol/batch_builder.h>
#include <moldau/tiering/segment_index.h>

#include "copies.h"

namespace moldau::tiering {
namespace {

constexpr std::int64_t first_offset = 100;
constexpr std::int64_t end_offset = 140;

/// A segment of 20 batches with two records each, and an index entry for each batch.
class SegmentIndexTest : public testing::Test {
 protected:
    SegmentIndexTest() {
        for (std::int64_t base = first_offset; base < end_offset; base += 2) {
            protocol::BatchBuilder builder({.base_offset = Offset(base), .leader_epoch = LeaderEpoch(1)});
            for (int i = 0; i < 2; ++i) builder.append({.value = bytes_of("value")});
            indexes.resize(indexes.size() + 8);
            store_big_endian(&indexes[indexes.size() - 8], static_cast<std::uint32_t>(base + 1 - first_offset));
            store_big_endian(&indexes[indexes.size() - 4], static_cast<std::uint32_t>(log.size()));
            const Bytes batch = builder.finish();
            log.insert(log.end(), batch.begin(), batch.end());
        }
        segment.size_bytes = log.size();
    }

    /// Follows the index as a reader does. Returns false if it ends at a piece without the offset.
    bool finds(Offset offset) const {
        SegmentIndex index = SegmentIndex::parse(segment, manifest_of(segment, {indexes.size()}), indexes, 200).value();
        for (int tries = 0; tries < 40; ++tries) {
            const ObjectPart part = index.piece_for(offset);
            const ByteView bytes = ByteView(log).subspan(part.position, part.size_bytes);
            const Result<Piece> piece = verify_piece(segment, part.position, Bytes(bytes.begin(), bytes.end()));
            if (!piece) {
                const auto intact =
                    find_after_damage(segment, part.position, ByteView(log).subspan(part.position), indexes);
                if (intact) index.split_at(*intact);
                continue;
            }
            index.learn(*piece);
            if (index.piece_for(offset).position == part.position)
                return piece->batches.front().first <= offset && offset < piece->batches.back().end;
        }
        return false;
    }

    RemoteSegment segment = copy_of({{1, first_offset}}, end_offset);
    Bytes log;
    Bytes indexes;
};

TEST_F(SegmentIndexTest, EachOffsetIsFoundWithAndWithoutIndex) {
    for (int round = 0; round < 2; ++round, indexes.clear())
        for (std::int64_t offset = first_offset; offset < end_offset; ++offset)
            EXPECT_TRUE(finds(Offset(offset))) << offset;
}

TEST_F(SegmentIndexTest, WrongOffsetsInTheIndexSkipNoRecord) {
    for (std::size_t at = 3; at < indexes.size(); at += 8) indexes[at] = static_cast<std::uint8_t>(indexes[at] / 2);
    for (std::int64_t offset = first_offset; offset < end_offset; ++offset)
        EXPECT_TRUE(finds(Offset(offset))) << offset;
}

TEST_F(SegmentIndexTest, NoChangedByteIsServed) {
    for (std::size_t at = 0; at < log.size() / 4; ++at) {
        Bytes damaged = log;
        damaged[at] ^= 1;
        const Result<Piece> piece = verify_piece(segment, 0, damaged);
        EXPECT_TRUE(!piece || piece->bytes.size() <= at) << at;
    }
}

TEST_F(SegmentIndexTest, DamageHidesOnlyItsOwnBatch) {
    const std::size_t batch_bytes = log.size() / 20;
    constexpr std::size_t in_size = 10;
    for (std::size_t damaged = 0; damaged < 20; ++damaged)
        for (const std::size_t at : {in_size, batch_bytes - 1}) {
            log[damaged * batch_bytes + at] ^= 1;
            for (std::int64_t offset = first_offset; offset < end_offset; ++offset)
                EXPECT_EQ(finds(Offset(offset)), std::cmp_not_equal((offset - first_offset) / 2, damaged))
                    << damaged << " " << at << " " << offset;
            log[damaged * batch_bytes + at] ^= 1;
        }
}

TEST_F(SegmentIndexTest, ReadingResumesAfterBothBatchesWhoseOffsetsOverlap) {
    --log[log.size() / 20 + 7];
    EXPECT_EQ(find_after_damage(segment, 0, log, indexes).value().first, Offset(first_offset + 4));
}

}  // namespace
}  // namespace moldau::tiering
