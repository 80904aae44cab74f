#include "core/epoch_gaps.h"

#include <random>

#include <gtest/gtest.h>

#include <moldau/protocol/batch_builder.h>

namespace moldau::mirror {
namespace {

void add_record(Bytes& records, std::int64_t offset, std::int32_t epoch) {
    protocol::BatchBuilder builder({.base_offset = Offset(offset), .leader_epoch = LeaderEpoch(epoch)});
    builder.append({.value = bytes_of("v")});
    const Bytes batch = builder.finish();
    records.insert(records.end(), batch.begin(), batch.end());
}

/// Returns the epochs as a replica derives them from the batches, and counts the records.
storage::LeaderEpochCache epochs_of_batches(ByteView records, std::int64_t& count) {
    storage::LeaderEpochCache epochs;
    Offset next(0);
    protocol::BatchIterator batches(records);
    for (protocol::BatchView batch; batches.next(batch); next = batch.next_offset()) {
        EXPECT_TRUE(batch.crc_ok());
        EXPECT_GE(batch.base_offset(), next);
        epochs.assign(batch.partition_leader_epoch(), batch.base_offset());
        count += batch.count();
    }
    EXPECT_TRUE(batches.at_end());
    return epochs;
}

TEST(EpochGaps, ReplicaLearnsTheEpochsOfRandomCompactedSources) {
    constexpr std::int64_t end = 40;
    for (unsigned seed = 0; seed < 500; ++seed) {
        std::mt19937 random(seed);
        storage::LeaderEpochCache source;
        Bytes records;
        std::int64_t retained = 0;
        std::int32_t epoch = 0;
        for (std::int64_t offset = 0; offset < end; ++offset) {
            if (random() % 4 == 0) epoch += 1 + static_cast<std::int32_t>(random() % 10'000);
            source.assign(LeaderEpoch(epoch), Offset(offset));
            if (offset != 0 && offset != end - 1 && random() % 3 != 0) continue;
            add_record(records, offset, epoch);
            ++retained;
        }
        std::vector<EpochGap> gaps = find_epoch_gaps(records, {no_leader_epoch, Offset(0)});
        for (EpochGap& gap : gaps)
            while (const auto question = gap.question()) gap.on_response(source.end_offset_for(*question, Offset(end)));
        std::int64_t count = 0;
        EXPECT_EQ(epochs_of_batches(fill_epoch_gaps(records, gaps), count).entries(), source.entries()) << seed;
        EXPECT_EQ(count, retained) << seed;
    }
}

TEST(EpochGaps, FirstEpochOfAnEmptyLogBeginsAtItsEnd) {
    Bytes records;
    add_record(records, 8, 10'000);
    const std::vector<EpochGap> gaps = find_epoch_gaps(records, {no_leader_epoch, Offset(5)});
    std::int64_t count = 0;
    const storage::EpochStart first{LeaderEpoch(10'000), Offset(5)};
    EXPECT_EQ(epochs_of_batches(fill_epoch_gaps(records, gaps), count).entries(), std::vector{first});
    EXPECT_EQ(count, 1);
}

TEST(EpochGaps, GapAtTheLogEndIsFoundAfterARepeatedBatch) {
    Bytes records;
    add_record(records, 9, 1);
    const std::size_t position = records.size();
    add_record(records, 13, 7);
    std::vector<EpochGap> gaps = find_epoch_gaps(records, {LeaderEpoch(1), Offset(10)});
    ASSERT_EQ(gaps.size(), 1U);
    EXPECT_EQ(gaps[0].position(), position);
    EXPECT_EQ(gaps[0].question(), LeaderEpoch(6));
    gaps[0].on_response({LeaderEpoch(1), Offset(11)});
    EXPECT_FALSE(gaps[0].question());
    const protocol::BatchView batch(gaps[0].batches());
    EXPECT_TRUE(batch.is_placeholder());
    EXPECT_EQ(batch.base_offset(), Offset(11));
    EXPECT_EQ(batch.next_offset(), Offset(13));
    EXPECT_EQ(batch.partition_leader_epoch(), LeaderEpoch(7));
}

TEST(EpochGaps, ResponseThatDoesNotFitEndsTheSearch) {
    for (const storage::EpochEnd response : {storage::EpochEnd{}, storage::EpochEnd{LeaderEpoch(7), Offset(11)}}) {
        EpochGap gap({LeaderEpoch(1), Offset(10)}, {LeaderEpoch(7), Offset(13)}, 0);
        gap.on_response(response);
        EXPECT_FALSE(gap.question());
        EXPECT_TRUE(gap.batches().empty());
    }
}

}  // namespace
}  // namespace moldau::mirror
