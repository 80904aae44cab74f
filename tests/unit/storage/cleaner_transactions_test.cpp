// Transactions in a compacted log: which of their batches, markers and index entries stay, and what consumers read.

#include "cleaner_fixture.h"

namespace moldau::storage {
namespace {

constexpr ProducerId first_producer{1};
constexpr ProducerId second_producer{2};

class CleanerTransactionsTest : public CleanerTest {
 protected:
    void SetUp() override {
        CleanerTest::SetUp();
        config.delete_retention_ms = day_ms;
        config.segment_bytes = 1 << 20;
    }

    void write(ProducerId id, const std::vector<Keyed>& records) {
        put(records, {.producer_id = id, .producer_epoch = ProducerEpoch(0), .transactional = true});
    }
    /// As if the producers had been silent for long: their last batches need not stay.
    void forget_producers() { log->retention.remove_expired_producers(wall_now + 30 * day_ms); }

    std::size_t markers() {
        return static_cast<std::size_t>(std::ranges::count_if(
            batches(), [](const Bytes& batch) { return protocol::BatchView(batch).is_control(); }));
    }
    std::size_t index_entries() {
        std::size_t entries = 0;
        for (std::int64_t base = 0; base < log->log_end().value(); ++base)
            if (disk.has(path(base, suffix::txn_index))) entries += disk.content(path(base, suffix::txn_index)).size();
        return entries / 34;
    }
    Told committed() { return texts_of(committed_records()); }
    void expect_nothing_open() {
        log->on_high_watermark(log->log_end());
        EXPECT_EQ(log->last_stable_offset(log->log_end()), log->log_end());
    }
};

TEST_F(CleanerTransactionsTest, AbortedRecordsGoAndReplaceNoCommittedOnes) {
    open();
    put("a", "1");
    write(first_producer, {{"a", "aborted"}, {"b", "aborted"}});
    write(second_producer, {{"b", "2"}, {"c", "2"}});
    abort(first_producer);
    commit(second_producer);
    put("c", "3");
    forget_producers();
    EXPECT_EQ(committed(), (Told{"a=1", "b=2", "c=2", "c=3"}));
    clean_all();
    EXPECT_EQ(told(), (Told{"a=1", "b=2", "c=3"}));
    EXPECT_EQ(committed(), (Told{"a=1", "b=2", "c=3"}));
    recover_from_the_log_alone();
    EXPECT_EQ(committed(), (Told{"a=1", "b=2", "c=3"}));
    expect_nothing_open();
}

TEST_F(CleanerTransactionsTest, AbortAfterTheLastCheckpointDoesNotStopCompaction) {
    open();
    put("a", "1");
    put("a", "2");
    seal();
    write(first_producer, {{"a", "aborted"}});
    abort(first_producer);
    const auto done = clean(wall_now);
    ASSERT_TRUE(done) << done.error().message;
    EXPECT_EQ(committed(), (Told{"a=2"}));
}

TEST_F(CleanerTransactionsTest, MarkersAndIndexEntriesGoAfterTheirBatches) {
    open();
    write(first_producer, {{"a", "aborted"}});
    abort(first_producer);
    write(second_producer, {{"a", "1"}});
    commit(second_producer);
    put("a", "2");
    forget_producers();
    clean_all();
    EXPECT_EQ(markers(), 2U) << "this compaction has seen batches";
    EXPECT_EQ(index_entries(), 1U);
    put("x", "1");
    clean_all();
    EXPECT_EQ(markers(), 2U) << "they wait for delete.retention.ms";
    EXPECT_EQ(index_entries(), 0U);
    put("x", "2");
    clean_all(wall_now + day_ms - 1);
    EXPECT_EQ(markers(), 2U);
    put("x", "3");
    clean_all(wall_now + day_ms);
    EXPECT_EQ(markers(), 0U);
    EXPECT_EQ(told(), (Told{"a=2", "x=3"}));
}

// An index entry without marker would make consumers skip all that the producer writes afterwards.
TEST_F(CleanerTransactionsTest, ARecordCommittedAfterTheMarkerIsGoneIsRead) {
    config.delete_retention_ms = 0;
    open();
    write(first_producer, {{"a", "aborted"}});
    abort(first_producer);
    forget_producers();
    for (int i = 0; i < 4; ++i) {
        put("x", std::to_string(i));
        clean_all();
    }
    ASSERT_EQ(markers(), 0U);
    write(first_producer, {{"a", "1"}});
    commit(first_producer);
    EXPECT_EQ(committed(), (Told{"x=3", "a=1"}));
    clean_all();
    EXPECT_EQ(committed(), (Told{"x=3", "a=1"}));
}

TEST_F(CleanerTransactionsTest, ARecordWithAMarkersKeyRemovesNoMarker) {
    open();
    std::vector<Keyed> with_marker_keys;
    for (const auto type : {protocol::ControlType::abort, protocol::ControlType::commit})
        with_marker_keys.push_back({std::string(text_of(protocol::control_record_key(type))), "1"});
    write(first_producer, {{"a", "1"}});
    commit(first_producer);
    write(second_producer, {{"a", "aborted"}});
    abort(second_producer);
    put(with_marker_keys);
    for (int i = 0; i < 3; ++i) {
        clean_all();
        EXPECT_EQ(committed_records().size(), 3U);
        recover_from_the_log_alone();
        expect_nothing_open();
        EXPECT_EQ(committed_records().size(), 3U);
        put(with_marker_keys);
    }
}

TEST_F(CleanerTransactionsTest, ATransactionInManySegmentsKeepsItsMarkerThoughTheKeysDoNotFitTheMap) {
    map_bytes = 5 * 24;
    config.delete_retention_ms = 0;
    open();
    Told expected;
    for (int i = 0; i < 12; ++i) {
        const std::string key = "key-" + std::to_string(i);
        write(first_producer, {{key, "1"}});
        write(second_producer, {{key, "aborted"}});
        expected.push_back(key + "=1");
        if (i % 4 == 3) seal();
    }
    abort(second_producer);
    commit(first_producer);
    seal();
    config.segment_bytes = 300;  // each segment is replaced on its own
    log->set_config(config);
    int times = 0;
    for (; clean().value(); ++times) {
        ASSERT_LT(times, 30);
        EXPECT_EQ(committed(), expected);
        recover_from_the_log_alone();
        expect_nothing_open();
        EXPECT_EQ(committed(), expected);
    }
    EXPECT_GT(times, 1);
    EXPECT_EQ(told(), expected);
}

TEST_F(CleanerTransactionsTest, AbortedRecordsGoBeforeTheirMarkerCanBeCompacted) {
    open();
    write(first_producer, {{"a", "aborted"}});
    put("a", "1");
    seal();
    write(second_producer, {{"b", "1"}});
    abort(first_producer);
    seal();
    ASSERT_TRUE(clean().value());
    EXPECT_EQ(log->compaction.first_dirty(), Offset(2)) << "a transaction is open behind it";
    EXPECT_EQ(told(), (Told{"a=1", "b=1"}));
    commit(second_producer);
    EXPECT_EQ(committed(), (Told{"a=1", "b=1"}));
}

TEST_F(CleanerTransactionsTest, TheMarkerOfALiveProducersEpochStays) {
    config.delete_retention_ms = 0;
    open();
    // As with transaction.version 2, the marker begins a new epoch.
    put({{"a", "1"}}, {.producer_id = first_producer, .producer_epoch = ProducerEpoch(0), .transactional = true});
    const Bytes marker = protocol::end_transaction_batch({.base_offset = log->log_end(),
                                                          .leader_epoch = LeaderEpoch(0),
                                                          .producer_id = first_producer,
                                                          .producer_epoch = ProducerEpoch(1)},
                                                         {.commit = true}, wall_now);
    const ByteView parts[] = {marker};
    ASSERT_TRUE(log->append(parts, wall_now));
    for (int i = 0; i < 4; ++i) {
        put("a", std::to_string(i));
        clean_all();
    }
    EXPECT_EQ(told(), (Told{"a=3"}));
    recover_from_the_log_alone();
    ASSERT_NE(log->producers().find(first_producer), nullptr);
    EXPECT_EQ(log->producers().find(first_producer)->epoch, ProducerEpoch(1));
    forget_producers();
    put("a", "4");
    clean_all();
    EXPECT_EQ(markers(), 0U);
}

TEST_F(CleanerTransactionsTest, AnIndexThatContradictsTheMarkersEndsTheCompaction) {
    open();
    put("a", "1");
    write(first_producer, {{"a", "aborted"}});
    abort(first_producer);
    write(second_producer, {{"a", "2"}});
    commit(second_producer);
    seal();
    const std::string index = path(0, suffix::txn_index);
    const Bytes right = disk.content(index);
    const Told before = told();
    const auto expect_refused = [&] {
        const auto job = begin();
        const auto step = run(*job);
        ASSERT_FALSE(step);
        EXPECT_EQ(step.error().code, Errc::corrupt);
        EXPECT_NE(step.error().message.find(log_directory), std::string::npos) << step.error().message;
        ASSERT_TRUE(job->discard());
        EXPECT_EQ(told(), before);
    };
    store_big_endian(disk.content(index).data() + 2, second_producer.value());  // the producer
    expect_refused();
    disk.content(index) = right;
    disk.content(index)[0] = 1;  // the version
    expect_refused();
    disk.content(index) = right;
    ASSERT_TRUE(clean().value());
    EXPECT_EQ(told(), (Told{"a=2"}));
}

}  // namespace
}  // namespace moldau::storage
