// What compaction keeps of a batch.

#include <gtest/gtest.h>

#include "cleaner/batch_filter.h"
#include "cleaner_fixture.h"

namespace moldau::storage {
namespace {

using protocol::BatchView;
using protocol::Codec;
using Fate = BatchFilter::Fate;

constexpr std::int64_t keep_ms = 1000;
constexpr Offset base_at{1'000'000'000'000};  // offsets are 64 bits
constexpr ProducerId writer{5};
constexpr CompletedTransaction aborted{.producer_id = writer,
                                       .first_offset = base_at,
                                       .last_offset = base_at + 2,
                                       .last_stable_offset = base_at + 3,
                                       .aborted = true};
constexpr protocol::BatchOptions in_transaction{
    .producer_id = writer, .producer_epoch = ProducerEpoch(4), .base_sequence = 0, .transactional = true};

class BatchFilterTest : public testing::Test {
 protected:
    struct Record {
        std::int32_t delta;
        std::optional<std::string> key;
        std::optional<std::string> value;
    };

    /// The last offset of `key` is base_at + `delta`.
    void last(const std::string& key, std::int32_t delta) { ASSERT_TRUE(map.put(bytes_of(key), base_at + delta)); }

    Bytes batch(const std::vector<Record>& records, protocol::BatchOptions options = {},
                std::optional<Offset> last_offset = {}) {
        options.base_offset = base_at;
        options.leader_epoch = LeaderEpoch(7);
        protocol::BatchBuilder builder(options);
        const std::string header_value = "header";
        const protocol::HeaderView headers[] = {{"a", bytes_of(header_value)}, {"", std::nullopt}};
        for (const Record& each : records) {
            protocol::RecordToWrite record{.timestamp = wall_now + each.delta, .headers = headers};
            if (each.key) record.key = bytes_of(*each.key);
            if (each.value) record.value = bytes_of(*each.value);
            builder.append_at(base_at + each.delta, record);
        }
        protocol::Compressor compressor;
        return builder.finish(compressor, last_offset);
    }

    static Bytes marker(Offset at, bool commit) {
        return protocol::end_transaction_batch(
            {.base_offset = at, .producer_id = writer, .producer_epoch = ProducerEpoch(4)},
            {.commit = commit, .coordinator_epoch = 3}, wall_now);
    }

    Fate judge(const Bytes& bytes, Timestamp now = wall_now, bool must_stay = false) {
        map.cover_to(covered);
        make_filter({.now = now, .delete_retention_ms = keep_ms, .marks = marks});
        return judge_next(bytes, must_stay);
    }
    void make_filter(const FilterRules& rules) {
        transactions = {};
        filter = std::make_unique<BatchFilter>(map, content, transactions, rules);
    }
    Fate judge_next(const Bytes& bytes, bool must_stay = false) {
        const auto fate = filter->judge({.view = BatchView(bytes), .must_stay = must_stay});
        EXPECT_TRUE(fate) << fate.error().message;
        return fate.value_or(Fate::copy);
    }
    Bytes replacement() { return Bytes(filter->replacement().begin(), filter->replacement().end()); }

    OffsetMap map{1 << 20, 0.9, {1, 2}};
    BatchContent content{1 << 20};
    Offset covered = base_at + 1000;
    std::vector<ProducerMark> marks;
    TransactionTracker transactions;
    std::unique_ptr<BatchFilter> filter;
};

TEST_F(BatchFilterTest, ABatchThatKeepsAllStaysAsItIs) {
    last("a", 0);
    last("b", 1);
    EXPECT_EQ(judge(batch({{0, "a", "1"}, {1, "b", "2"}})), Fate::copy);
    EXPECT_EQ(judge(batch({{0, "not in the map", "1"}})), Fate::copy);
}

TEST_F(BatchFilterTest, ABatchThatKeepsNoneGoes) {
    last("a", 5);
    EXPECT_EQ(judge(batch({{0, "a", "1"}, {1, "a", "2"}})), Fate::drop);
    EXPECT_EQ(judge(batch({{0, std::nullopt, "without a key"}})), Fate::drop);
}

TEST_F(BatchFilterTest, WhatIsKeptOfABatchKeepsItsPlaceAndItsHeader) {
    last("a", 9);
    last("b", 1);
    for (const Codec codec : {Codec::none, Codec::gzip, Codec::snappy, Codec::lz4, Codec::zstd}) {
        const Bytes old = batch(
            {{0, "a", "1"}, {1, "b", "2"}, {4, "a", "3"}},
            {.codec = codec, .producer_id = ProducerId(5), .producer_epoch = ProducerEpoch(6), .base_sequence = 70});
        ASSERT_EQ(judge(old), Fate::replace);
        const Bytes bytes = replacement();
        const BatchView kept(bytes);
        EXPECT_TRUE(kept.crc_ok());
        EXPECT_EQ(kept.codec(), codec);
        EXPECT_EQ(kept.base_offset(), base_at);
        EXPECT_EQ(kept.last_offset(), base_at + 4);
        EXPECT_EQ(kept.last_sequence(), BatchView(old).last_sequence());
        EXPECT_EQ(kept.producer_id(), ProducerId(5));
        EXPECT_EQ(kept.producer_epoch(), ProducerEpoch(6));
        EXPECT_EQ(kept.partition_leader_epoch(), LeaderEpoch(7));
        EXPECT_EQ(kept.max_timestamp(), wall_now + 1);
        EXPECT_EQ(kept.delete_horizon(), std::nullopt);
        EXPECT_EQ(records_of(kept), (std::vector<Found>{{base_at + 1, "b", "2", wall_now + 1}}));
        if (codec != Codec::none) continue;
        protocol::RecordIterator records(kept.records(), kept.count());
        protocol::RecordView record;
        ASSERT_TRUE(records.next(record));
        protocol::HeaderIterator headers = record.headers();
        protocol::HeaderView header;
        ASSERT_TRUE(headers.next(header));
        EXPECT_EQ(header.key, "a");
        EXPECT_EQ(string_of(header.value), "header");
        ASSERT_TRUE(headers.next(header));
        EXPECT_EQ(header.value, std::nullopt);
        EXPECT_FALSE(headers.next(header));
    }
}

TEST_F(BatchFilterTest, ATimeOfAppendingStays) {
    last("a", 9);
    ASSERT_EQ(judge(batch({{0, "a", "1"}, {1, "b", "2"}}, {.log_append_time = wall_now + 50})), Fate::replace);
    const Bytes bytes = replacement();
    EXPECT_EQ(BatchView(bytes).timestamp_type(), protocol::TimestampType::log_append_time);
    EXPECT_EQ(BatchView(bytes).max_timestamp(), wall_now + 50);
    EXPECT_EQ(records_of(BatchView(bytes)), (std::vector<Found>{{base_at + 1, "b", "2", wall_now + 50}}));
}

TEST_F(BatchFilterTest, TombstonesGoOnceTheHorizonOfTheirFirstCleaningHasPassed) {
    last("a", 1);
    for (const auto& append_time : {std::optional<Timestamp>(), std::optional(wall_now + 9)}) {
        const Bytes old = batch({{0, "b", "1"}, {1, "a", std::nullopt}}, {.log_append_time = append_time});
        ASSERT_EQ(judge(old), Fate::replace) << "the horizon is set";
        const Bytes first = replacement();
        EXPECT_TRUE(BatchView(first).crc_ok());
        EXPECT_EQ(BatchView(first).delete_horizon(), wall_now + keep_ms);
        EXPECT_EQ(BatchView(first).base_timestamp(), wall_now + keep_ms);
        EXPECT_EQ(BatchView(first).max_timestamp(), BatchView(old).max_timestamp());
        EXPECT_EQ(records_of(BatchView(first)), records_of(BatchView(old)));

        EXPECT_EQ(judge(first, wall_now + keep_ms - 1), Fate::copy) << "once";
        ASSERT_EQ(judge(first, wall_now + keep_ms), Fate::replace);
        const Bytes second = replacement();
        EXPECT_EQ(BatchView(second).delete_horizon(), wall_now + keep_ms) << "it stays";
        EXPECT_EQ(BatchView(second).last_offset(), base_at + 1);
        EXPECT_EQ(records_of(BatchView(second)), (std::vector<Found>{records_of(BatchView(old)).front()}));
        EXPECT_EQ(judge(second, wall_now + 9 * keep_ms), Fate::copy);
    }
    EXPECT_EQ(judge(batch({{1, "a", std::nullopt}}, {.delete_horizon = wall_now}), wall_now), Fate::drop);
}

TEST_F(BatchFilterTest, ASupersededTombstoneGoesAtOnceAndSetsNoHorizon) {
    last("a", 9);
    EXPECT_EQ(judge(batch({{0, "a", std::nullopt}})), Fate::drop);
    ASSERT_EQ(judge(batch({{0, "a", std::nullopt}, {1, "b", "1"}})), Fate::replace);
    EXPECT_FALSE(BatchView(filter->replacement()).has_delete_horizon());
}

TEST_F(BatchFilterTest, AHorizonThatLiesBehindAllTimeIsTheLast) {
    map.cover_to(covered);
    make_filter({.now = wall_now, .delete_retention_ms = INT64_MAX});
    ASSERT_EQ(judge_next(batch({{0, "a", std::nullopt}})), Fate::replace);
    EXPECT_EQ(BatchView(filter->replacement()).delete_horizon(), Timestamp(INT64_MAX));
    EXPECT_EQ(records_of(BatchView(filter->replacement())).front().timestamp, wall_now);
}

TEST_F(BatchFilterTest, WhatTheMapDoesNotCoverIsNotTouched) {
    last("a", 2);
    covered = base_at + 2;
    const Bytes old = batch({{0, "a", "1"}, {2, "a", std::nullopt}, {3, std::nullopt, "2"}});
    ASSERT_EQ(judge(old), Fate::replace);
    EXPECT_FALSE(BatchView(filter->replacement()).has_delete_horizon()) << "the tombstone is not cleaned yet";
    EXPECT_EQ(records_of(BatchView(filter->replacement())).size(), 2U);
    map = OffsetMap(1 << 20, 0.9, {1, 2});
    last("a", 500);
    covered = base_at;
    EXPECT_EQ(judge(old), Fate::copy);
}

TEST_F(BatchFilterTest, AnEmptyBatchStaysForAProducerThatIsKnown) {
    last("a", 9);
    const protocol::BatchOptions producer{
        .producer_id = ProducerId(5), .producer_epoch = ProducerEpoch(6), .base_sequence = INT32_MAX};
    const Bytes old = batch({{0, "a", "1"}, {3, "a", "2"}}, producer);
    marks = {{ProducerId(4), base_at + 3}, {ProducerId(5), base_at + 2}};
    EXPECT_EQ(judge(old), Fate::drop);
    marks = {{ProducerId(5), base_at + 3}};
    ASSERT_EQ(judge(old), Fate::replace);
    const Bytes empty = replacement();
    const BatchView left(empty);
    EXPECT_EQ(empty.size(), protocol::batch_layout::header_bytes);
    EXPECT_TRUE(left.crc_ok());
    EXPECT_EQ(left.count(), 0);
    EXPECT_EQ(left.base_offset(), base_at);
    EXPECT_EQ(left.last_offset(), base_at + 3);
    EXPECT_EQ(left.last_sequence(), BatchView(old).last_sequence());
    EXPECT_EQ(left.producer_epoch(), ProducerEpoch(6));
    EXPECT_EQ(left.max_timestamp(), BatchView(old).max_timestamp());
    EXPECT_EQ(judge(empty), Fate::copy);
    marks.clear();
    EXPECT_EQ(judge(empty), Fate::drop) << "once it is forgotten";
}

TEST_F(BatchFilterTest, TheLastBatchStaysIfNeedBeEmpty) {
    last("a", 9);
    const Bytes old = batch({{0, "a", "1"}}, {.codec = Codec::zstd}, base_at + 2);
    ASSERT_EQ(judge(old, wall_now, true), Fate::replace);
    const Bytes empty = replacement();
    EXPECT_EQ(BatchView(empty).count(), 0);
    EXPECT_EQ(BatchView(empty).last_offset(), base_at + 2);
    EXPECT_EQ(BatchView(empty).codec(), Codec::none);
    EXPECT_EQ(judge(empty, wall_now, true), Fate::copy);
    EXPECT_EQ(judge(empty), Fate::drop);
}

TEST_F(BatchFilterTest, CommittedRecordsAreCompactedAndStayTransactional) {
    last("a", 9);
    last("b", 1);
    ASSERT_EQ(judge(batch({{0, "a", "1"}, {1, "b", "2"}}, in_transaction)), Fate::replace);
    const Bytes bytes = replacement();
    EXPECT_EQ(records_of(BatchView(bytes)), (std::vector<Found>{{base_at + 1, "b", "2", wall_now + 1}}));
    EXPECT_TRUE(BatchView(bytes).is_transactional());
    EXPECT_FALSE(BatchView(bytes).is_control());
    EXPECT_EQ(judge(batch({{0, "a", "1"}}, in_transaction)), Fate::drop);
    const Bytes tombstone = batch({{9, "a", std::nullopt}}, {.delete_horizon = wall_now});
    EXPECT_EQ(judge_next(tombstone), Fate::drop) << "no value is left before it";
}

TEST_F(BatchFilterTest, AbortedRecordsGoWhateverTheirKeysAre) {
    const Bytes old = batch({{0, "a", "1"}, {1, std::nullopt, "2"}}, in_transaction);
    for (const Offset end : {covered, base_at}) {
        map = OffsetMap(1 << 20, 0.9, {1, 2});
        covered = end;
        const auto judge_aborted = [&](const Bytes& bytes, bool must_stay) {
            make_filter({.now = wall_now, .marks = marks});
            transactions.add_aborted(aborted);
            return judge_next(bytes, must_stay);
        };
        map.cover_to(covered);
        EXPECT_EQ(judge_aborted(old, false), Fate::drop);
        ASSERT_EQ(judge_aborted(old, true), Fate::replace);
        const Bytes empty = replacement();
        EXPECT_EQ(BatchView(empty).count(), 0);
        EXPECT_TRUE(BatchView(empty).is_transactional());
        EXPECT_EQ(judge_aborted(empty, true), Fate::copy);
        marks = {{writer, base_at + 1}};
        EXPECT_EQ(judge_aborted(old, false), Fate::replace) << "a retry must be recognised";
        marks.clear();
    }
}

TEST_F(BatchFilterTest, CopiedMarkerGetsNewHorizonAndKeepsItsIndexEntry) {
    ASSERT_EQ(judge(marker(base_at + 2, false), wall_now - keep_ms), Fate::replace);
    const Bytes copied = replacement();
    for (const bool has_batch : {false, true}) {
        make_filter({.now = wall_now, .delete_retention_ms = keep_ms, .first_dirty = base_at});
        if (has_batch) {
            transactions.add_aborted(aborted);
            EXPECT_EQ(judge_next(batch({{0, "a", "1"}}, in_transaction)), Fate::drop);
        }
        ASSERT_EQ(judge_next(copied), Fate::replace);
        EXPECT_EQ(BatchView(filter->replacement()).delete_horizon(), wall_now + keep_ms);
        EXPECT_EQ(filter->aborted_transaction().has_value(), has_batch);
    }
}

TEST_F(BatchFilterTest, AMarkerStaysWhileItsTransactionHasBatchesAndThenUntilItsHorizon) {
    last("a", 9);
    map.cover_to(covered);
    for (const bool commit : {true, false}) {
        const Bytes old = marker(base_at + 2, commit);
        make_filter({.now = wall_now, .delete_retention_ms = keep_ms});
        if (!commit) transactions.add_aborted(aborted);
        EXPECT_EQ(judge_next(batch({{0, "a", "1"}}, in_transaction)), Fate::drop);
        EXPECT_EQ(judge_next(old), Fate::copy);
        EXPECT_EQ(filter->aborted_transaction().has_value(), !commit);

        ASSERT_EQ(judge(old), Fate::replace);
        EXPECT_FALSE(filter->aborted_transaction());
        const Bytes waiting = replacement();
        EXPECT_TRUE(BatchView(waiting).crc_ok());
        EXPECT_EQ(BatchView(waiting).delete_horizon(), wall_now + keep_ms);
        EXPECT_EQ(BatchView(waiting).max_timestamp(), wall_now);
        EXPECT_TRUE(BatchView(waiting).is_control());
        EXPECT_TRUE(BatchView(waiting).is_transactional());
        EXPECT_EQ(transaction_marker_of(BatchView(waiting))->commit, commit);
        EXPECT_EQ(transaction_marker_of(BatchView(waiting))->coordinator_epoch, 3);

        EXPECT_EQ(judge(waiting, wall_now + keep_ms - 1), Fate::copy);
        EXPECT_EQ(judge(waiting, wall_now + keep_ms), Fate::drop);
        EXPECT_EQ(judge(waiting, wall_now + keep_ms, true), Fate::copy) << "the last batch of a segment";
        make_filter({.now = wall_now + keep_ms, .fences = {{writer, ProducerEpoch(4)}}});
        EXPECT_EQ(judge_next(waiting), Fate::copy) << "it alone tells the producer's epoch";
        make_filter({.now = wall_now + keep_ms, .fences = {{writer, ProducerEpoch(5)}}});
        EXPECT_EQ(judge_next(waiting), Fate::drop);
    }
}

TEST_F(BatchFilterTest, ControlRecordsAreNotMatchedByKey) {
    const Bytes commit = marker(base_at + 1, true);
    const std::string key(text_of(protocol::control_record_key(protocol::ControlType::commit)));
    last(key, 9);
    make_filter({.now = wall_now});
    map.cover_to(covered);
    EXPECT_EQ(judge_next(batch({{0, "other", "1"}}, in_transaction)), Fate::copy);
    EXPECT_EQ(judge_next(commit), Fate::copy);
    const Bytes leader_change = batch({{0, key, "x"}}, {.control = true});
    EXPECT_EQ(judge(leader_change), Fate::copy) << "control records that end no transaction stay";
}

TEST_F(BatchFilterTest, ABatchThatHoldsTooMuchStays) {
    content = BatchContent(10'000);
    last("a", 9);
    last("b", 9);
    EXPECT_EQ(judge(batch({{0, "a", std::string(9'000, 'x')}}, {.codec = Codec::zstd})), Fate::drop);
    const Bytes large = batch({{0, "a", std::string(11'000, 'x')}}, {.codec = Codec::zstd});
    EXPECT_EQ(judge(large), Fate::copy);
    EXPECT_EQ(judge_next(batch({{9, "b", std::nullopt}}, {.delete_horizon = Timestamp(5)})), Fate::copy)
        << "who knows whose value stayed";
    EXPECT_EQ(judge(batch({{0, "a", std::string(11'000, 'x')}})), Fate::copy);
}

TEST_F(BatchFilterTest, DamageUnderARightChecksumIsAnError) {
    last("a", 9);
    Bytes bytes = batch({{0, "a", "1"}, {1, "a", "2"}});
    bytes[protocol::batch_layout::records] ^= 0x20;  // a record's length
    store_big_endian(bytes.data() + protocol::batch_layout::crc, BatchView(bytes).computed_crc());
    map.cover_to(covered);
    make_filter({});
    EXPECT_EQ(filter->judge({.view = BatchView(bytes)}).error().code, Errc::corrupt);
    bytes = batch({{0, "a", "1"}, {1, "a", "2"}}, {.codec = Codec::gzip});
    bytes[bytes.size() - 6] ^= 0x20;  // the checksum of the compressed section itself
    EXPECT_EQ(filter->judge({.view = BatchView(bytes)}).error().code, Errc::corrupt);
}

}  // namespace
}  // namespace moldau::storage
