// A leader's rules for producers with transactions.

#include <moldau/protocol/batch_builder.h>

#include "partition_fixture.h"

namespace moldau::replication {
namespace {

using protocol::AppendOrigin;
using protocol::ErrorCode;

constexpr ProducerId stored_producer{5};
constexpr std::int16_t version_one = 1;
constexpr std::int16_t version_two = 2;

struct Sent {
    std::int32_t sequence = 0;
    std::int16_t epoch = 0;
    bool transactional = true;
    VerificationGuard guard = no_guard;
    std::int64_t age_ms = 0;
    std::string_view value = "v";
};

class PartitionProducersTest : public PartitionFixture {
 protected:
    void SetUp() override {
        PartitionFixture::SetUp();
        open();
    }
    /// As after kill -9, when there was one before.
    void open(const Assignment& assignment = {.leader_epoch = LeaderEpoch(1)}) {
        settle();
        partition.reset();
        auto opened = open_log();
        ASSERT_TRUE(opened) << opened.error().message;
        partition.emplace(tools, std::move(*opened), PartitionConfig{});
        partition->lead(assignment);
        settle();
    }
    Bytes batch(const Sent& sent) {
        protocol::BatchBuilder builder({.producer_id = stored_producer,
                                        .producer_epoch = ProducerEpoch(sent.epoch),
                                        .base_sequence = sent.sequence,
                                        .transactional = sent.transactional});
        builder.append({.timestamp = started - sent.age_ms, .value = bytes_of(sent.value)});
        return builder.finish();
    }
    VerificationGuard begin(const Sent& sent, std::int16_t transaction_version = version_one) {
        return partition->begin_verification(batch(sent), transaction_version);
    }
    ErrorCode append(const Sent& sent) {
        Bytes bytes = batch(sent);
        const ErrorCode error = partition->append(bytes, {.acks_all = true, .guard = sent.guard}).error;
        settle();
        return error;
    }
    /// As Produce does once the coordinator has confirmed the transaction.
    ErrorCode append_verified(Sent sent, std::int16_t transaction_version = version_one) {
        sent.guard = begin(sent, transaction_version);
        return append(sent);
    }
    ErrorCode end(const TransactionEnd& marker) {
        const ErrorCode error = partition->append_marker(marker).error;
        settle();
        return error;
    }
    static TransactionEnd marker(std::int16_t epoch, std::int16_t transaction_version,
                                 std::int32_t coordinator_epoch = 0) {
        return {.producer_id = stored_producer,
                .producer_epoch = ProducerEpoch(epoch),
                .coordinator_epoch = coordinator_epoch,
                .transaction_version = transaction_version};
    }
    /// A transactional record from the leader of epoch 2.
    void append_fetched(Offset at, Offset high_watermark) {
        protocol::BatchBuilder builder({.base_offset = at,
                                        .leader_epoch = LeaderEpoch(2),
                                        .producer_id = stored_producer,
                                        .producer_epoch = ProducerEpoch(0),
                                        .base_sequence = 0,
                                        .transactional = true});
        builder.append({.timestamp = Timestamp(1), .value = bytes_of("v")});
        ASSERT_TRUE(partition->copying.append_fetched(builder.finish(), LeaderEpoch(2),
                                                      {.high_watermark = high_watermark, .log_start = Offset(0)}));
    }
    Offset stable() { return partition->log().last_stable_offset(partition->high_watermark()); }

    const Timestamp started = shard.clock().wall_time();
    std::optional<Partition> partition;
};

TEST_F(PartitionProducersTest, TransactionBeginsOnlyWithItsGuard) {
    EXPECT_EQ(append({.sequence = 0}), ErrorCode::invalid_txn_state);
    EXPECT_EQ(append_verified({.sequence = 0}), ErrorCode::none);
    EXPECT_EQ(begin({.sequence = 1}), no_guard) << "the transaction is open";
    EXPECT_EQ(append({.sequence = 1}), ErrorCode::none);
}

TEST_F(PartitionProducersTest, StoredBatchIsAnsweredWithoutGuard) {
    ASSERT_EQ(append_verified({.sequence = 0}), ErrorCode::none);
    EXPECT_EQ(begin({.sequence = 0}), no_guard);
    EXPECT_EQ(append({.sequence = 0}), ErrorCode::none);
    EXPECT_EQ(partition->log().log_end(), Offset(1));
}

TEST_F(PartitionProducersTest, SequenceOfAnEndedTransactionIsNoDuplicate) {
    ASSERT_EQ(append_verified({.sequence = 0}), ErrorCode::none);
    ASSERT_EQ(end(marker(0, version_one)), ErrorCode::none);
    EXPECT_EQ(append_verified({.sequence = 0}), ErrorCode::unknown_producer_id);
    ASSERT_EQ(append_verified({.sequence = 1}), ErrorCode::none);
    EXPECT_EQ(append({.sequence = 0}), ErrorCode::unknown_producer_id);
    EXPECT_EQ(append({.sequence = 1}), ErrorCode::none);

    PartitionConfig config;
    config.verifies_transactions = false;
    partition->set_config(config, partition->log().config());
    EXPECT_EQ(append({.sequence = 0}), ErrorCode::none) << "as in Apache Kafka";
    EXPECT_EQ(partition->log().log_end(), Offset(3));
}

TEST_F(PartitionProducersTest, ClientThatCannotRecoverMayReuseSequencesAsInKafka) {
    ASSERT_EQ(append_verified({.sequence = 0}), ErrorCode::none);
    ASSERT_EQ(end(marker(0, version_one)), ErrorCode::none);
    Bytes reused = batch({.sequence = 0});
    EXPECT_EQ(partition->append(reused, {.client_recovers = false}).base_offset, Offset(0));
    EXPECT_EQ(append_verified({.sequence = 1}), ErrorCode::none);
}

TEST_F(PartitionProducersTest, ConfirmationOfAnEndedTransactionIsRefused) {
    const VerificationGuard early = begin({.sequence = 0});
    ASSERT_EQ(end(marker(0, version_one)), ErrorCode::none);
    EXPECT_EQ(append({.sequence = 0, .guard = early}), ErrorCode::invalid_txn_state);
    const VerificationGuard late = begin({.sequence = 0});
    EXPECT_NE(late, early);
    EXPECT_EQ(append({.sequence = 0, .guard = early}), ErrorCode::invalid_txn_state);
    EXPECT_EQ(append({.sequence = 0, .guard = late}), ErrorCode::none);
}

TEST_F(PartitionProducersTest, RepeatedMarkerLeavesTheGuardOfTheNextTransaction) {
    ASSERT_EQ(append_verified({.sequence = 0, .epoch = 3}, version_two), ErrorCode::none);
    ASSERT_EQ(end(marker(4, version_two)), ErrorCode::none);
    const VerificationGuard next = begin({.sequence = 0, .epoch = 4}, version_two);
    EXPECT_EQ(end(marker(4, version_two)), ErrorCode::none) << "the coordinator crashed before it wrote the end";
    EXPECT_EQ(append({.sequence = 0, .epoch = 4, .guard = next}), ErrorCode::none);
    EXPECT_EQ(end(marker(4, version_two)), ErrorCode::invalid_producer_epoch) << "it would end the next transaction";
    EXPECT_EQ(end(marker(5, version_two)), ErrorCode::none);
}

TEST_F(PartitionProducersTest, RetryIsRecognisedWithoutReadingItsOriginal) {
    for (const bool transactional : {false, true}) {
        const std::int16_t epoch = transactional ? 1 : 0;
        ASSERT_EQ(append_verified({.epoch = epoch, .transactional = transactional, .age_ms = 9}), ErrorCode::none);
        const auto reads = disk.reads;
        EXPECT_EQ(append({.epoch = epoch, .transactional = transactional, .value = "w"}), ErrorCode::none);
        EXPECT_EQ(disk.reads, reads);
    }
    EXPECT_EQ(partition->log().log_end(), Offset(2));
}

TEST_F(PartitionProducersTest, BatchThatOvertookAnEarlierOneIsRefused) {
    // The first was refused with an error that its producer retries.
    static_cast<void>(begin({.sequence = 7}));
    EXPECT_EQ(append_verified({.sequence = 8}), ErrorCode::out_of_order_sequence_number);
    EXPECT_EQ(append_verified({.sequence = 7}), ErrorCode::none);
    EXPECT_EQ(append({.sequence = 8}), ErrorCode::none);
}

TEST_F(PartitionProducersTest, LateCopyOfAnOldBatchDoesNotBlockTheNextTransaction) {
    for (std::int32_t sequence = 0; sequence < 7; ++sequence)
        ASSERT_EQ(append_verified({.sequence = sequence, .epoch = 3}), ErrorCode::none);
    ASSERT_EQ(end(marker(3, version_one)), ErrorCode::none);
    EXPECT_EQ(append_verified({.sequence = 0, .epoch = 3}), ErrorCode::unknown_producer_id);
    EXPECT_EQ(append_verified({.sequence = 8, .epoch = 3}), ErrorCode::out_of_order_sequence_number);
    EXPECT_EQ(append_verified({.sequence = 7, .epoch = 3}), ErrorCode::none);
}

TEST_F(PartitionProducersTest, UnknownProducerBeginsAtZeroFromTransactionVersionTwoOn) {
    EXPECT_EQ(append_verified({.sequence = 7}, version_two), ErrorCode::out_of_order_sequence_number);
    EXPECT_EQ(append_verified({.sequence = 0}, version_two), ErrorCode::none);
}

TEST_F(PartitionProducersTest, GuardsAreNotNeededWhereTransactionsAreNotVerified) {
    PartitionConfig config;
    config.verifies_transactions = false;
    partition->set_config(config, partition->log().config());
    EXPECT_EQ(begin({.sequence = 0}, version_one), no_guard);
    EXPECT_NE(begin({.sequence = 0}, version_two), no_guard) << "the coordinator must learn of the partition";
    EXPECT_EQ(append({.sequence = 0}), ErrorCode::none);
}

TEST_F(PartitionProducersTest, OrdinaryBatchesAreRefusedInsideATransaction) {
    ASSERT_EQ(append_verified({.sequence = 0}), ErrorCode::none);
    EXPECT_EQ(append({.sequence = 1, .transactional = false}), ErrorCode::invalid_txn_state);
    ASSERT_EQ(end(marker(0, version_one)), ErrorCode::none);
    EXPECT_EQ(append({.sequence = 1, .transactional = false}), ErrorCode::none);
}

TEST_F(PartitionProducersTest, MarkersOfReplacedProducersAndCoordinatorsAreRefused) {
    ASSERT_EQ(append_verified({.sequence = 0, .epoch = 3}), ErrorCode::none);
    EXPECT_EQ(end(marker(2, version_one, 7)), ErrorCode::invalid_producer_epoch);
    EXPECT_EQ(end(marker(3, version_two, 7)), ErrorCode::invalid_producer_epoch);
    EXPECT_EQ(stable(), Offset(0));
    EXPECT_EQ(end(marker(3, version_one, 7)), ErrorCode::none);
    EXPECT_EQ(stable(), Offset(2));
    EXPECT_EQ(end(marker(3, version_one, 6)), ErrorCode::transaction_coordinator_fenced);
    EXPECT_EQ(append_verified({.sequence = 0, .epoch = 2}), ErrorCode::invalid_producer_epoch);
}

TEST_F(PartitionProducersTest, CoordinatorsAppendTransactionalBatchesWithoutSequenceOrGuard) {
    Bytes offsets = batch({.sequence = protocol::no_sequence});
    const AppendRequest request{.acks_all = true, .origin = AppendOrigin::coordinator};
    EXPECT_EQ(partition->append(offsets, request).error, ErrorCode::none);
    settle();
    EXPECT_EQ(stable(), Offset(0));
    ASSERT_EQ(end(marker(0, version_one)), ErrorCode::none);
    EXPECT_EQ(stable(), Offset(2));
    Bytes outdated = batch({.sequence = protocol::no_sequence, .epoch = -1});
    EXPECT_EQ(partition->append(outdated, request).error, ErrorCode::invalid_producer_epoch);
}

TEST_F(PartitionProducersTest, StableOffsetWaitsUntilTheMarkerIsReplicated) {
    const Assignment assignment{.leader_epoch = LeaderEpoch(2),
                                .leader = NodeId(1),
                                .replicas = {NodeId(1), NodeId(2)},
                                .isr = {NodeId(1), NodeId(2)}};
    open(assignment);
    const auto fetch_as_follower = [&](std::int64_t offset) {
        static_cast<void>(partition->read({.offset = Offset(offset),
                                           .max_bytes = 1000,
                                           .follower = ReplicaFetch{.replica = NodeId(2), .log_start = Offset(0)}},
                                          nullptr));
        settle();
    };
    ASSERT_EQ(append_verified({.sequence = 0}), ErrorCode::none);
    ASSERT_EQ(end(marker(0, version_one)), ErrorCode::none);
    fetch_as_follower(1);
    EXPECT_EQ(partition->high_watermark(), Offset(1));
    EXPECT_EQ(stable(), Offset(0)) << "another leader may not know the marker";
    fetch_as_follower(2);
    EXPECT_EQ(stable(), Offset(2));
}

TEST_F(PartitionProducersTest, OpenTransactionGoesOnAfterARestart) {
    ASSERT_EQ(append_verified({.sequence = 0, .epoch = 3}), ErrorCode::none);
    ASSERT_EQ(append({.sequence = 1, .epoch = 3}), ErrorCode::none);
    open();
    EXPECT_EQ(stable(), Offset(0));
    EXPECT_EQ(append({.sequence = 2, .epoch = 3}), ErrorCode::none);
    EXPECT_EQ(append({.sequence = 0, .epoch = 3}), ErrorCode::none) << "it is known as a duplicate";
    ASSERT_EQ(partition->log().log_end(), Offset(3));
    ASSERT_EQ(end(marker(3, version_one, 9)), ErrorCode::none);
    open();
    EXPECT_EQ(stable(), Offset(4));
    EXPECT_EQ(end(marker(3, version_one, 8)), ErrorCode::transaction_coordinator_fenced);
}

TEST_F(PartitionProducersTest, FollowerThatLeadsGoesOnWithOpenTransactions) {
    partition->follow(LeaderEpoch(2));
    append_fetched(Offset(0), Offset(1));
    EXPECT_EQ(stable(), Offset(0));
    partition->lead({.leader_epoch = LeaderEpoch(3)});
    settle();
    EXPECT_EQ(append({.sequence = 1}), ErrorCode::none);
    EXPECT_EQ(end(marker(0, version_one)), ErrorCode::none);
    EXPECT_EQ(stable(), Offset(3));
}

TEST_F(PartitionProducersTest, CommittedTransactionsStayStableAfterATruncation) {
    ASSERT_EQ(append_verified({.sequence = 0}), ErrorCode::none);
    ASSERT_EQ(end(marker(0, version_one)), ErrorCode::none);
    partition->follow(LeaderEpoch(2));
    append_fetched(Offset(2), Offset(2));
    ASSERT_TRUE(partition->copying.truncate(Offset(2), LeaderEpoch(2)));
    EXPECT_EQ(partition->high_watermark(), Offset(2));
    EXPECT_EQ(stable(), Offset(2));
}

TEST_F(PartitionProducersTest, GuardsEndWithTheLeadership) {
    const VerificationGuard guard = begin({.sequence = 0});
    partition->follow(LeaderEpoch(2));
    EXPECT_EQ(begin({.sequence = 0}), no_guard);
    partition->lead({.leader_epoch = LeaderEpoch(3)});
    settle();
    EXPECT_EQ(append({.sequence = 0, .guard = guard}), ErrorCode::invalid_txn_state)
        << "the transaction may have ended meanwhile";
}

}  // namespace
}  // namespace moldau::replication
