#include "controller/control.h"

#include <array>

#include <gtest/gtest.h>

#include <moldau/protocol/batch_builder.h>

#include "controller/metadata_records.h"
#include "lifecycle/directory_format.h"
#include "support/manual_shard.h"
#include "support/memory_disk.h"
#include "support/no_transport.h"

namespace moldau::node {
namespace {

using metadata::VersionedRecord;

class ControlTest : public testing::Test {
 protected:
    void SetUp() override {
        options_.metadata_dir = "/data";
        options_.controller_endpoints = {{"CONTROLLER", "localhost", 9093, 0}};
        const DirectoryIdentity identity{.cluster_id = "cluster",
                                         .node_id = options_.id,
                                         .directory_id = Uuid::from_halves(1, 2),
                                         .now = Timestamp(1)};
        ASSERT_TRUE(format_if_empty(disk_, options_.metadata_dir, identity, options_.controller_endpoints));
        auto directory = open_log_directory(disk_, options_.metadata_dir, options_.id);
        ASSERT_TRUE(directory);
        directory_ = std::move(*directory);
        ASSERT_TRUE(run(control_.open(*directory_, {})));
        active_ = std::make_unique<ActiveController>(control_.controller(), transport_, shard_, options_.id,
                                                     control_.remote_nodes());
        control_.start(*active_);
        settle();
    }
    void TearDown() override {
        runtime::spawn(shard_, active_->close());
        EXPECT_TRUE(run(control_.close()));
    }

    template <class T>
    T run(runtime::Task<T> task) {
        std::optional<T> result;
        runtime::spawn(shard_, [](runtime::Task<T> awaited, std::optional<T>& into) -> runtime::Task<void> {
            into.emplace(co_await std::move(awaited));
        }(std::move(task), result));
        settle();
        return std::move(result).value();
    }
    void settle() {
        while (shard_.run_ready() || disk_.run_blocking_work()) {
        }
    }

    static Bytes batch_of(std::span<const VersionedRecord> records) {
        protocol::BatchBuilder builder({.base_offset = Offset(100), .leader_epoch = LeaderEpoch(1)});
        for (const Bytes& record : encode_records(records))
            builder.append({.timestamp = Timestamp(0), .value = ByteView(record)});
        return builder.finish();
    }
    static VersionedRecord topic(const std::string& name, const TopicId& id) {
        protocol::TopicRecord record;
        record.name = protocol::Text(name);
        record.topic_id = id;
        return {record, 0};
    }

    runtime::MemoryDisk disk_;
    runtime::NoTransport transport_;
    runtime::ManualShard shard_;
    std::array<runtime::Shard*, 1> shards_{&shard_};
    NodeOptions options_;
    std::unique_ptr<storage::LogDirectory> directory_;
    int changes_ = 0;
    std::unique_ptr<ActiveController> active_;
    Control control_{{disk_, transport_, shards_},
                     shard_,
                     options_,
                     {.on_change = [this] { ++changes_; },
                      .on_leader = [this](RemoteController::Leader leader) { active_->on_leader(std::move(leader)); },
                      .on_failure = [](const Error&) {}}};
};

TEST_F(ControlTest, AStartKnowsWhenTheLastRecordWasWritten) {
    shard_.advance(std::chrono::hours(1));
    settle();
    control_.controller().write_no_op();
    settle();
    Control next{{disk_, transport_, shards_}, shard_, options_, {}};
    ASSERT_TRUE(run(next.open(*directory_, {})));
    EXPECT_EQ(next.newest_record_at(), shard_.clock().wall_time());
}

TEST_F(ControlTest, MetadataGoesOnByTheSpareFileOnAFullDisk) {
    const std::string spare = "/data/.moldau-spare";
    disk_.capacity_bytes = 16 << 20;
    ASSERT_TRUE(directory_->keep_spare_file());
    const std::size_t whole = disk_.content(spare).size();
    disk_.other_bytes = disk_.capacity_bytes - disk_.used_bytes();
    const Offset before = run(control_.take_update()).end;
    control_.controller().write_no_op();
    settle();
    EXPECT_EQ(run(control_.take_update()).end, before);
    shard_.advance(std::chrono::seconds(5));
    settle();
    EXPECT_GT(run(control_.take_update()).end, before);
    EXPECT_EQ(disk_.content(spare).size(), whole / 2) << "the rest is for what frees the disk";
}

TEST_F(ControlTest, ChangesAreToldOnceUntilTheyAreFetched) {
    const int told = changes_;
    for (int i = 0; i < 3; ++i) control_.controller().write_no_op();
    settle();
    EXPECT_EQ(changes_, told);
    const Offset end = run(control_.take_update()).end;
    control_.controller().write_no_op();
    settle();
    EXPECT_EQ(changes_, told + 1);
    EXPECT_EQ(run(control_.take_update()).end, end + 1);
}

TEST_F(ControlTest, SnapshotLoadedWhileRunningTellsWhichTopicsAreGone) {
    const TopicId old_id = Uuid::from_halves(7, 1);
    const TopicId new_id = Uuid::from_halves(7, 2);
    const Bytes committed = batch_of(std::array{topic("old", old_id)});
    ASSERT_TRUE(control_.on_commit(protocol::BatchView(committed)));
    EXPECT_TRUE(run(control_.take_update()).delta.topics.contains(old_id));
    const Bytes snapshot = batch_of(std::array{topic("new", new_id)});
    control_.on_snapshot({.end_offset = Offset(200), .epoch = LeaderEpoch(1)});
    ASSERT_TRUE(control_.on_snapshot_batch(protocol::BatchView(snapshot)));
    control_.on_snapshot_end({.end_offset = Offset(200), .epoch = LeaderEpoch(1)});
    const Control::Update update = run(control_.take_update());
    EXPECT_EQ(update.end, Offset(200));
    ASSERT_TRUE(update.delta.topics.contains(old_id));
    EXPECT_EQ(update.delta.topics.at(old_id).before->name, "old");
    EXPECT_EQ(update.image->find_topic(old_id), nullptr);
    EXPECT_TRUE(update.delta.topics.contains(new_id));
}

}  // namespace
}  // namespace moldau::node
