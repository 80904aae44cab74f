#include <gtest/gtest.h>

#include <moldau/backup/restoration.h>
#include <moldau/base/crc32c.h>
#include <moldau/protocol/batch_builder.h>

#include "unit/tiering/copies.h"

namespace moldau::backup {
namespace {

using tiering::Epochs;
using Ranges = std::vector<OffsetRange>;

OffsetRange range(std::int64_t start, std::int64_t end) {
    return {Offset(start), Offset(end)};
}

Extent extent_between(std::int64_t start, std::int64_t end, std::int32_t epoch = 0) {
    return {Offset(start), Offset(end), LeaderEpoch(epoch)};
}

class RestorationTest : public testing::Test {
 protected:
    /// `indexed`: the epochs in its indexes.
    void store(const Epochs& own, std::int64_t end, const Epochs& indexed) {
        segments_.push_back(tiering::manifest_of(tiering::copy_of(own, end), {}));
        indexed_[segments_.back().segment.id] = tiering::history_of(indexed);
    }

    Restoration choose(const PartitionBackup& promised, GapRule rule = GapRule::stop_before_first) {
        const auto read = [this](const tiering::Manifest& each) { return indexed_.at(each.segment.id); };
        const History history = find_history(segments_, promised, read).value();
        Restoration chosen = choose_records(segments_, history, promised, promised.extents, rule);
        left_out_ = find_left_out(segments_, promised, promised.extents, chosen);
        return chosen;
    }

    std::vector<tiering::Manifest> segments_;
    std::map<Uuid, std::optional<storage::LeaderEpochCache>> indexed_;
    LeftOut left_out_;
};

TEST_F(RestorationTest, NewestEpochWinsOverLongerHistoryUnlessTheBackupHasThatOne) {
    store({{0, 0}}, 10, {{0, 0}});
    store({{0, 10}}, 50, {{0, 0}});
    store({{0, 10}, {1, 15}}, 20, {{0, 0}, {1, 15}});
    const Restoration newest = choose({Offset(4), Offset(4)});
    EXPECT_EQ(newest.offsets, range(4, 20));
    EXPECT_EQ(newest.segments.front().epochs.front().start_offset, Offset(4));
    EXPECT_EQ(left_out_.deleted, Ranges{range(0, 4)});
    EXPECT_EQ(left_out_.other_history, Ranges{range(10, 50)});
    EXPECT_EQ(choose({Offset(0), Offset(50), LeaderEpoch(0)}).offsets, range(0, 50));
    EXPECT_EQ(left_out_.other_history, Ranges{range(10, 20)});
}

TEST_F(RestorationTest, SegmentThatAnUncleanElectionDiscardedIsLeftOut) {
    store({{0, 0}}, 10, {{0, 0}});
    store({{0, 10}}, 20, {{0, 0}});
    PartitionBackup promised{Offset(0), Offset(10), LeaderEpoch(0)};
    promised.later_epochs = {{LeaderEpoch(1), Offset(20)}};
    EXPECT_EQ(choose(promised).offsets, range(0, 20));
    promised.later_epochs = {{LeaderEpoch(1), Offset(10)}, {LeaderEpoch(2), Offset(25)}};
    EXPECT_EQ(choose(promised).offsets, range(0, 10));
    EXPECT_EQ(left_out_.other_history, Ranges{range(10, 20)});
    store({{1, 10}}, 15, {{0, 0}, {1, 10}});
    EXPECT_EQ(choose(promised).offsets, range(0, 15));
}

TEST_F(RestorationTest, TakesOneSideOfAGapAndListsTheOthers) {
    for (const std::int64_t start : {0, 20, 40}) store({{0, start}}, start + 10, {{0, 0}});
    EXPECT_EQ(choose({}).offsets, range(0, 10));
    EXPECT_EQ(left_out_.beyond_gaps, (Ranges{range(20, 30), range(40, 50)}));
    EXPECT_EQ(choose({}, GapRule::begin_after_last).offsets, range(40, 50));
    EXPECT_EQ(left_out_.beyond_gaps, (Ranges{range(0, 10), range(20, 30)}));
}

TEST_F(RestorationTest, EarlierBackupBeginsBeforeALaterTrim) {
    store({{0, 0}}, 10, {{0, 0}});
    store({{1, 10}}, 20, {{0, 0}, {1, 10}});
    store({{2, 20}}, 30, {{1, 15}, {2, 20}});
    const Restoration chosen = choose({Offset(0), Offset(10), LeaderEpoch(0)});
    EXPECT_EQ(chosen.offsets, range(0, 30));
    EXPECT_TRUE(chosen.history.is_pieced);
    EXPECT_EQ(chosen.history.epochs.entries(), tiering::history_of({{0, 0}, {1, 10}, {2, 20}}).entries());
    EXPECT_FALSE(choose({Offset(15), Offset(30), LeaderEpoch(2)}).history.is_pieced);
}

TEST_F(RestorationTest, SegmentWithDamagedEpochsIsLeftOut) {
    store({{0, 0}}, 10, {{0, 0}});
    store({{0, 10}}, 20, {});
    indexed_.at(segments_.back().segment.id).reset();
    EXPECT_EQ(choose({}).offsets, range(0, 10));
}

TEST_F(RestorationTest, ExtentsContinueTheSegmentsOfTheirOwnHistory) {
    store({{0, 0}}, 10, {{0, 0}});
    store({{0, 10}, {3, 12}}, 15, {{0, 0}, {3, 12}});
    const PartitionBackup promised{
        Offset(0), Offset(10), LeaderEpoch(0), {extent_between(8, 14), extent_between(14, 20)}};
    const Restoration chosen = choose(promised);
    EXPECT_EQ(chosen.offsets, range(0, 20));
    EXPECT_EQ(chosen.segments_end(), Offset(10));
    EXPECT_EQ(left_out_.other_history, Ranges{range(10, 15)});
    store({{0, 10}}, 25, {{0, 0}});
    EXPECT_EQ(choose(promised).segments_end(), Offset(25));
    EXPECT_TRUE(choose(promised).extents.empty());
}

TEST_F(RestorationTest, LostPackIsAGap) {
    const PartitionBackup promised{
        Offset(5), Offset(5), no_leader_epoch, {extent_between(0, 10), extent_between(20, 30)}};
    EXPECT_EQ(choose(promised).offsets, range(5, 10));
    EXPECT_EQ(choose(promised, GapRule::begin_after_last).offsets, range(20, 30));
}

/// An extent of five batches of the same size.
class SalvageTest : public testing::Test {
 protected:
    static constexpr std::int64_t batch_count = 5;
    static constexpr std::int64_t batch_records = 3;

    static Bytes batch_at(std::int64_t offset, ByteView value) {
        protocol::BatchBuilder builder({.base_offset = Offset(offset), .leader_epoch = LeaderEpoch(5)});
        for (std::int64_t record = 0; record < batch_records; ++record)
            builder.append({.timestamp = Timestamp(1), .value = value});
        return builder.finish();
    }

    static Bytes batches_of(ByteView value) {
        Bytes whole;
        for (std::int64_t index = 0; index < batch_count; ++index)
            std::ranges::copy(batch_at(index * batch_records, value), std::back_inserter(whole));
        return whole;
    }

    /// Also checks that each salvaged run is a part of `whole`, with its offsets.
    static std::size_t count_salvaged(ByteView whole, ByteView damaged) {
        Extent extent = extent_between(0, batch_count * batch_records, 5);
        extent.size_bytes = whole.size();
        const std::size_t batch_bytes = whole.size() / batch_count;
        std::size_t count = 0;
        for (const Extent& run : salvage(extent, damaged)) {
            EXPECT_EQ(run.position % batch_bytes, 0U);
            const auto first = static_cast<std::int64_t>(run.position / batch_bytes);
            const auto end = first + static_cast<std::int64_t>(run.size_bytes / batch_bytes);
            EXPECT_EQ(range(run.start.value(), run.end.value()), range(first * batch_records, end * batch_records));
            EXPECT_EQ(run.crc, crc32c(whole.subspan(run.position, run.size_bytes)));
            count += run.size_bytes / batch_bytes;
        }
        return count;
    }
};

TEST_F(SalvageTest, FlippedBitCostsItsBatchAndAtMostOneNeighbour) {
    const Bytes whole = batches_of(bytes_of("value"));
    const std::size_t batch_bytes = whole.size() / batch_count;
    for (std::size_t bit = 0; bit < batch_bytes * 8; ++bit) {
        Bytes damaged = whole;
        damaged.at((2 * batch_bytes) + (bit / 8)) ^= static_cast<std::uint8_t>(1U << (bit % 8));
        EXPECT_GE(count_salvaged(whole, damaged), 3U) << bit;
    }
}

TEST_F(SalvageTest, BatchesAfterAZeroedSectorAreFound) {
    const Bytes whole = batches_of(bytes_of("value"));
    const std::size_t batch_bytes = whole.size() / batch_count;
    Bytes damaged = whole;
    std::ranges::fill(std::span(damaged).subspan(batch_bytes * 3 / 2, batch_bytes), 0);
    EXPECT_EQ(count_salvaged(whole, damaged), 3U);
}

TEST_F(SalvageTest, ValueThatIsABatchStaysInItsDamagedBatch) {
    const Bytes whole = batches_of(batch_at(2 * batch_records, bytes_of("inner")));
    const std::size_t batch_bytes = whole.size() / batch_count;
    for (const std::size_t byte : {std::size_t{protocol::batch_layout::length}, batch_bytes - 1}) {
        Bytes damaged = whole;
        damaged.at((2 * batch_bytes) + byte) ^= 1U;
        EXPECT_EQ(count_salvaged(whole, damaged), 4U) << byte;
    }
}

}  // namespace
}  // namespace moldau::backup
