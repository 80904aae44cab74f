// DeleteRecords at the partition manager: the new log start is on disk, and the segments below it are removed.

#include "partition_manager_fixture.h"

namespace moldau::node {
namespace {

class DeleteRecordsTest : public PartitionManagerTest {
 protected:
    void SetUp() override {
        PartitionManagerTest::SetUp();
        settings.log = storage::LogConfig::tiny();  // a batch fills more than half a segment
        settings.log.retention_ms = -1;             // as Kafka Streams has it for repartition topics
        settings.log.file_delete_delay_ms = 1000;
        start_again();
        for (int i = 0; i < 6; ++i) append(payments);
        advance(10s);
    }
    void start_again() {
        image = {};
        start();
        put(payments, "payments");
        publish();
    }
    const storage::Log& log() { return find(payments)->log(); }

    /// As the API does it. Empty until the new start is on disk.
    std::shared_ptr<std::optional<Result<>>> delete_records(Offset before) {
        EXPECT_EQ(find(payments)->delete_records(before).error, protocol::ErrorCode::none);
        auto committed = std::make_shared<std::optional<Result<>>>();
        runtime::spawn(shard, commit({*manager->table().find(std::pair(payments, PartitionIndex(0)))}, committed));
        settle();
        return committed;
    }
    runtime::Task<void> commit(std::vector<std::shared_ptr<replication::Partition>> moved,
                               std::shared_ptr<std::optional<Result<>>> committed) {
        *committed = co_await manager->commit_log_starts(std::move(moved));
    }
};

TEST_F(DeleteRecordsTest, NotesTheNewStartAndRemovesTheSegmentsBelowIt) {
    const std::size_t before = log().files().segment_count();
    ASSERT_GT(before, 4U);
    const auto committed = delete_records(Offset(4));
    ASSERT_TRUE(*committed && **committed);
    EXPECT_EQ(text("log-start-offset-checkpoint"), "0\n1\npayments 0 4\n");
    EXPECT_EQ(log().files().segment_count(), before - 4);
    EXPECT_TRUE(disk.has("/data/payments-0/00000000000000000000.log.deleted"));
    advance(2s);
    EXPECT_FALSE(disk.has("/data/payments-0/00000000000000000000.log.deleted"));
}

TEST_F(DeleteRecordsTest, DeletedRecordsStayDeletedAfterAnUncleanStop) {
    settings.log.segment_bytes = 1 << 20;
    append(payments);  // the last segment keeps what comes now
    append(payments);
    append(payments);
    const Offset before = log().log_end() - 1;
    ASSERT_TRUE(**delete_records(before));
    stop(false);
    start_again();
    EXPECT_EQ(log().log_start(), before);
    EXPECT_EQ(log().log_end(), before + 1);
}

TEST_F(DeleteRecordsTest, TopicWithoutFlushesIsFlushedBeforeItsStartIsAcknowledged) {
    settings.partition.flush_before_commit = false;
    settings.log.segment_bytes = 1 << 20;
    stop();
    start_again();
    advance(10s);
    append(payments);
    append(payments);
    const Offset before = log().log_end() - 1;
    ASSERT_LT(log().durable_end(), before);
    const auto committed = delete_records(before);
    while (!*committed) advance(1ms);
    ASSERT_TRUE(**committed);
    EXPECT_EQ(text("log-start-offset-checkpoint"), fmt::format("0\n1\npayments 0 {}\n", before));
}

TEST_F(DeleteRecordsTest, MakesRoomOnAFullDisk) {
    ASSERT_TRUE(disk.has("/data/.moldau-spare"));
    disk.capacity_bytes = disk.used_bytes();
    const std::size_t before = log().files().segment_count();
    const auto committed = delete_records(Offset(4));
    ASSERT_TRUE(*committed && **committed);
    EXPECT_LT(log().files().segment_count(), before);
}

TEST_F(DeleteRecordsTest, ClosesALargeSegmentOfWhichNothingIsLeft) {
    settings.log = {};
    stop();
    start_again();
    const std::size_t record_count = 3000;  // 500 bytes each
    for (std::size_t i = 0; i < record_count; ++i) append(payments);
    advance(10s);
    ASSERT_GT(log().size_bytes(), std::size_t{1} << 20);
    ASSERT_TRUE(**delete_records(log().log_end()));
    EXPECT_EQ(log().size_bytes(), 0U);
    EXPECT_EQ(log().log_start(), log().log_end());
}

}  // namespace
}  // namespace moldau::node
