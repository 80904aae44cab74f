// Truncation of followers: saved tails, checkpoints and syncs.

#include <random>

#include <moldau/storage/saved_tail.h>
#include <moldau/storage/tail_files.h>

#include "partition_manager_fixture.h"

namespace moldau::node {
namespace {

class FollowerTruncationTest : public PartitionManagerTest {
 protected:
    static constexpr LeaderEpoch epoch{0};

    void SetUp() override {
        PartitionManagerTest::SetUp();
        settings.log.segment_bytes = 1000;
        start();
    }
    /// Two records in each batch, two batches in each segment.
    static Bytes batches(int first, int end) {
        Bytes all;
        for (int base = first; base < end; base += 2) {
            protocol::BatchBuilder builder({.base_offset = Offset(base), .leader_epoch = epoch});
            for (int i = 0; i < 2; ++i)
                builder.append({.timestamp = Timestamp(1), .value = bytes_of(std::string(200, 'v'))});
            const Bytes batch = builder.finish();
            all.insert(all.end(), batch.begin(), batch.end());
        }
        return all;
    }
    void follow(const TopicId& id = old_orders, const std::string& name = "orders") {
        put_follower(id, name, {this_node, other_node});
        publish();
    }
    void copy(int first, int end, int high_watermark, const TopicId& id = old_orders) {
        ASSERT_TRUE(
            find(id)->copying.append_fetched(batches(first, end), epoch, {Offset(high_watermark), Offset(first)}));
        settle();
    }
    runtime::Task<void> run_truncation(TopicId id, int end) {
        const PartitionKey key{id, PartitionIndex(0)};
        std::vector<Truncation> truncations;
        truncations.push_back({key, *manager->table().find(key), epoch, Offset(end), "a test"});
        const auto failed = co_await manager->truncate(shard, std::move(truncations));
        failures += failed.size();
    }
    void truncate(int end) {
        runtime::spawn(shard, run_truncation(old_orders, end));
        settle();
    }
    std::vector<storage::SavedTail> tails() { return storage::list_saved_tails(disk, "/data").value(); }
    void expect_tail(int first, int end) {
        const auto saved = tails();
        ASSERT_EQ(saved.size(), 1U);
        EXPECT_EQ(saved[0].partition.topic, "orders");
        EXPECT_EQ(saved[0].first, Offset(first));
        EXPECT_EQ(saved[0].end, Offset(end));
        ASSERT_TRUE(storage::export_saved_tail(disk, "/data", saved[0], "/data/copy"));
        EXPECT_EQ(disk.content("/data/copy"), batches(first, end));
        ASSERT_TRUE(disk.remove("/data/copy"));
    }

    std::size_t failures = 0;
};

TEST_F(FollowerTruncationTest, UncommittedAndDeletedRecordsAreNotSaved) {
    follow();
    copy(0, 12, 8);
    truncate(8);
    EXPECT_EQ(find(old_orders)->copying.position().next, Offset(8));
    truncate(100);
    EXPECT_EQ(find(old_orders)->copying.position().log_start, Offset(100));
    EXPECT_TRUE(tails().empty());
}

TEST_F(FollowerTruncationTest, HighWatermarkInKafkasCheckpointCounts) {
    follow();
    copy(0, 12, 8);
    ASSERT_TRUE(stop());
    ASSERT_TRUE(disk.remove("/data/.moldau-checkpoint"));
    start();
    follow();
    truncate(0);
    expect_tail(0, 12);
}

TEST_F(FollowerTruncationTest, ResetBelowTheLogStartSavesTheWholeLog) {
    follow();
    truncate(100);
    copy(100, 112, 112);
    advance(6s);
    truncate(0);
    expect_tail(100, 112);
    EXPECT_EQ(text("log-start-offset-checkpoint"), "0\n1\norders 0 0\n");
}

TEST_F(FollowerTruncationTest, WithoutRoomTheLogStaysUntilThereIsSome) {
    follow();
    copy(0, 12, 8);
    disk.capacity_bytes = disk.used_bytes() + 1500;
    truncate(2);  // fails while it writes
    EXPECT_FALSE(disk.has("/data/moldau-tail.tmp"));
    ASSERT_TRUE(directory->refresh_free_space());
    truncate(2);  // fails before
    EXPECT_EQ(failures, 2U);
    EXPECT_TRUE(find(old_orders)->copying.has_unsaved_tail());
    EXPECT_EQ(find(old_orders)->copying.position().next, Offset(12));
    disk.capacity_bytes = UINT64_MAX;
    ASSERT_TRUE(directory->refresh_free_space());
    truncate(2);
    EXPECT_FALSE(find(old_orders)->copying.has_unsaved_tail());
    EXPECT_EQ(find(old_orders)->copying.position().next, Offset(2));
    expect_tail(2, 12);
}

TEST_F(FollowerTruncationTest, PowerCutAtAnyStepLosesNoCommittedRecord) {
    for (const int end : {3, 100}) {  // inside a batch; after the log
        bool was_interrupted = true;
        for (unsigned steps = 1; was_interrupted; ++steps) {
            SCOPED_TRACE(fmt::format("to offset {}, power cut after {} steps", end, steps));
            follow();
            copy(0, 12, 8);
            ASSERT_TRUE(stop());
            start();
            ASSERT_TRUE(directory->begin_writing());
            follow();
            disk.changes_left = steps;
            truncate(end);
            was_interrupted = std::exchange(disk.changes_left, 0) == 0;
            stop(false);
            std::mt19937 random(steps);
            disk.lose_some_unsynced([&random] { return random() % 2 == 0; });
            disk.changes_left = SIZE_MAX;
            start();
            follow();
            ASSERT_NE(find(old_orders), nullptr);
            if (end == 3) {
                truncate(2);
                // Recovery saves a segment that a half-done truncation has left after a gap, as a second tail.
                for (const storage::SavedTail& tail : tails())
                    if (tail.first >= Offset(2) && tail.end <= Offset(12) && tail.high_watermark == tail.end)
                        ASSERT_TRUE(disk.remove(storage::tail_path("/data", tail.id)));
                expect_tail(2, 12);
            }
            stop();
            ASSERT_TRUE(runtime::remove_all(disk, "/data"));
            SetUp();
        }
    }
}

TEST_F(FollowerTruncationTest, ManyTruncationsShareACheckpointAndSyncOffTheShard) {
    std::vector<TopicId> ids;
    for (unsigned i = 0; i < 20; ++i) {
        ids.push_back(Uuid::from_halves(8, i));
        follow(ids.back(), fmt::format("topic{}", i));
        copy(0, 8, 2, ids.back());
    }
    advance(11s);
    int writes = 0;
    disk.after_rename = [&writes](const std::string& path) { writes += path.contains("recovery-point") ? 1 : 0; };
    for (const TopicId& id : ids) runtime::spawn(shard, run_truncation(id, 2));
    do {
        const std::size_t syncs = disk.syncs;
        while (shard.run_ready()) {
        }
        EXPECT_EQ(disk.syncs, syncs);
    } while (disk.run_blocking_work());
    disk.after_rename = nullptr;
    EXPECT_EQ(writes, 2) << "one for the first, one for all that came meanwhile";
    for (const TopicId& id : ids) {
        EXPECT_EQ(find(id)->copying.position().next, Offset(2));
        EXPECT_TRUE(find(id)->copying.position().is_kept);
    }
}

}  // namespace
}  // namespace moldau::node
