#include <moldau/metadata/mirror_state.h>

#include "partition_fixture.h"

namespace moldau::replication {
namespace {

class MirroredPartition : public PartitionFixture {
 protected:
    static constexpr LeaderEpoch own_epoch{10'000};

    void open_as(metadata::MirrorState state) {
        state_ = state;
        config.foreign_end = is_copy(state) ? LeaderEpoch(INT32_MAX) : own_epoch;
        open();
    }
    void lead() {
        partition.emplace(tools, std::move(log), PartitionConfig{.validator = {}, .access = access_of(state_)});
        partition->lead({.leader_epoch = own_epoch + 1});
        settle();
    }
    ReadOutcome read(std::int64_t offset) {
        return partition->read({.offset = Offset(offset), .max_bytes = 4096, .isolation = Isolation::read_committed},
                               nullptr);
    }
    ReadOutcome fetch_as_follower(std::int64_t offset, LeaderEpoch last_fetched_epoch) {
        partition->lead({.leader_epoch = own_epoch + 2,
                         .leader = NodeId(1),
                         .replicas = {NodeId(1), NodeId(2)},
                         .isr = {NodeId(1)}});
        return partition->read({.offset = Offset(offset),
                                .last_fetched_epoch = last_fetched_epoch,
                                .max_bytes = 4096,
                                .follower = ReplicaFetch{.replica = NodeId(2)}},
                               nullptr);
    }

    std::optional<Partition> partition;

 private:
    metadata::MirrorState state_ = metadata::MirrorState::none;
};

TEST_F(MirroredPartition, NextLeaderAbortsForeignTransactionThatFormerOneLeftOpen) {
    open_as(metadata::MirrorState::promoted);
    write_in_transaction(ProducerId(1));
    write_in_transaction(ProducerId(2));
    abort(ProducerId(1));
    lead();
    const ReadOutcome outcome = read(0);
    EXPECT_EQ(outcome.last_stable_offset, Offset(4));
    EXPECT_EQ(outcome.aborted.value().size(), 2U);
}

TEST_F(MirroredPartition, PositionShowsFollowerThatHasDeletedMore) {
    open_as(metadata::MirrorState::mirroring);
    ASSERT_TRUE(append(3));
    lead();
    fetch_as_follower(3, no_leader_epoch);
    EXPECT_EQ(partition->copying.mirror_position().value().follower_start, no_offset);
    partition->read({.offset = Offset(3),
                     .max_bytes = 4096,
                     .follower = ReplicaFetch{.replica = NodeId(2), .log_start = Offset(2)}},
                    nullptr);
    EXPECT_EQ(partition->copying.mirror_position().value().follower_start, Offset(2));
}

TEST_F(MirroredPartition, NextLeaderKeepsOwnTransactionWhoseFirstRecordIsDeleted) {
    open_as(metadata::MirrorState::promoted);
    for (const std::int32_t sequence : {0, 1})
        ASSERT_TRUE(append(1, {.producer_id = ProducerId(1),
                               .base_sequence = sequence,
                               .leader_epoch = own_epoch,
                               .transactional = true}));
    flush();
    log->on_high_watermark(Offset(2));
    ASSERT_TRUE(log->advance_log_start(Offset(1)));
    lead();
    EXPECT_EQ(partition->log().log_end(), Offset(2));
    EXPECT_EQ(partition->copying.mirror_position().value().open_transactions, 1);
}

TEST_F(MirroredPartition, NextLeaderDoesNotAbortOwnTransactionWhoseRecordsAreDeleted) {
    open_as(metadata::MirrorState::promoted);
    ASSERT_TRUE(append(
        1, {.producer_id = ProducerId(1), .base_sequence = 0, .leader_epoch = own_epoch, .transactional = true}));
    flush();
    log->on_high_watermark(Offset(1));
    ASSERT_TRUE(log->advance_log_start(Offset(1)));
    lead();
    EXPECT_EQ(partition->log().log_end(), Offset(1));
}

TEST_F(MirroredPartition, CopyIndexesTheAbortOfDeletedRecordsAfterARestart) {
    open_as(metadata::MirrorState::mirroring);
    write_in_transaction(ProducerId(1));
    ASSERT_TRUE(append(3));
    flush();
    ASSERT_TRUE(log->advance_log_start(Offset(1)));
    ASSERT_TRUE(log->close());
    open();
    ASSERT_TRUE(log->advance_log_start(Offset(1)));
    EXPECT_EQ(log->last_stable_offset(Offset(4)), Offset(4));
    abort(ProducerId(1));
    lead();
    EXPECT_EQ(read(1).aborted, (std::vector<storage::AbortedTransaction>{{ProducerId(1), Offset(0)}}));
}

TEST_F(MirroredPartition, CopyForgetsOpenTransactionOnceAllItsRecordsAreDeleted) {
    open_as(metadata::MirrorState::mirroring);
    write_in_transaction(ProducerId(1));
    write_in_transaction(ProducerId(1));
    ASSERT_TRUE(append(3));
    flush();
    ASSERT_TRUE(log->close());
    open();
    ASSERT_TRUE(log->advance_log_start(Offset(1)));
    EXPECT_EQ(log->last_stable_offset(Offset(5)), Offset(1));
    ASSERT_TRUE(log->advance_log_start(Offset(2)));
    EXPECT_EQ(log->last_stable_offset(Offset(5)), Offset(5));
}

TEST_F(MirroredPartition, AttachedLogForgetsOwnTransactionWhoseRecordsAreDeleted) {
    open();
    write_in_transaction(ProducerId(1));
    ASSERT_TRUE(append(3));
    ASSERT_TRUE(log->advance_log_start(Offset(1)));
    EXPECT_EQ(log->last_stable_offset(Offset(4)), Offset(1));
    config.foreign_end = LeaderEpoch(INT32_MAX);
    log->set_config(config);
    EXPECT_EQ(log->last_stable_offset(Offset(4)), Offset(4));
}

TEST_F(MirroredPartition, ConsumerThatIsAheadOfCopyRetries) {
    open_as(metadata::MirrorState::mirroring);
    ASSERT_TRUE(append(3, {.leader_epoch = LeaderEpoch(50)}));
    lead();
    EXPECT_EQ(read(4).error, protocol::ErrorCode::not_leader_or_follower);
    EXPECT_EQ(partition->epoch_end(no_leader_epoch, LeaderEpoch(51)).error,
              protocol::ErrorCode::not_leader_or_follower);
    EXPECT_EQ(partition->find_offset(Timestamp(-1), no_leader_epoch, Isolation::read_uncommitted).leader_epoch,
              LeaderEpoch(50));
}

TEST_F(MirroredPartition, ReplicaThatIsAheadOfCopyDivergesAtItsEnd) {
    open_as(metadata::MirrorState::mirroring);
    ASSERT_TRUE(append(3, {.leader_epoch = LeaderEpoch(50)}));
    lead();
    const DivergingEpoch diverging = fetch_as_follower(5, LeaderEpoch(51)).diverging.value();
    EXPECT_EQ(diverging.epoch, LeaderEpoch(50));
    EXPECT_EQ(diverging.end_offset, Offset(3));
}

TEST_F(MirroredPartition, ReplicaThatIsAheadOfEmptyCopyDivergesAtItsStart) {
    open_as(metadata::MirrorState::mirroring);
    lead();
    EXPECT_EQ(fetch_as_follower(5, LeaderEpoch(51)).diverging.value().end_offset, Offset(0));
}

}  // namespace
}  // namespace moldau::replication
