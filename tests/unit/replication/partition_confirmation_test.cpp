// A leader that may have been replaced: the confirmation of reads, lost contact, and gaps in sequences.

#include <chrono>
#include <optional>

#include <moldau/protocol/batch_builder.h>

#include "partition_fixture.h"

namespace moldau::replication {
namespace {

using namespace std::chrono_literals;
using protocol::ErrorCode;

class PartitionConfirmationTest : public PartitionFixture {
 protected:
    static constexpr NodeId self{1};
    static constexpr NodeId second{2};
    static constexpr NodeId third{3};

    void SetUp() override {
        PartitionFixture::SetUp();
        auto opened = open_log();
        ASSERT_TRUE(opened) << opened.error().message;
        partition = std::make_unique<Partition>(tools, std::move(*opened),
                                                PartitionConfig{.validator = {}, .min_insync_replicas = 2});
        tools.confirm_session = [this](runtime::TimePoint, runtime::TimePoint) { return ask_controller(); };
        lead({self, second, third});
        shard.advance(1s);
    }

    runtime::Task<bool> ask_controller() {
        ++heartbeats;
        co_return has_session;
    }
    void lead(std::vector<NodeId> isr) {
        partition->lead({.leader_epoch = LeaderEpoch(3),
                         .partition_epoch = ++partition_epoch,
                         .leader = self,
                         .replicas = {self, second, third},
                         .isr = std::move(isr)});
    }
    /// Returns whether the leader wants the next fetch at once.
    bool fetch_as(NodeId replica, runtime::TimePoint built_after) {
        const ReadOutcome outcome = partition->read(
            {.offset = Offset(0), .follower = ReplicaFetch{.replica = replica, .built_after = built_after}}, nullptr);
        settle();
        return outcome.wants_next_fetch;
    }
    runtime::Task<void> await_confirmation(Partition::Confirmation wanted) {
        verdict = co_await partition->confirm_leadership(wanted);
    }
    void confirm(runtime::TimePoint followers_deadline = runtime::never) {
        verdict.reset();
        runtime::spawn(shard, await_confirmation({shard.now(), shard.now() + 5s, followers_deadline}));
        settle();
    }
    void pass(runtime::Duration time) {
        shard.advance(time);
        settle();
    }
    ErrorCode append(std::int32_t sequence, bool acks_all = false) { return outcome_of(sequence, acks_all).error; }
    AppendOutcome outcome_of(std::int32_t sequence, bool acks_all = false) {
        protocol::BatchBuilder builder(
            {.producer_id = ProducerId(5), .producer_epoch = ProducerEpoch(0), .base_sequence = sequence});
        builder.append({.timestamp = shard.clock().wall_time(), .value = bytes_of("v")});
        Bytes batch = builder.finish();
        return partition->append(batch, {.acks_all = acks_all, .produce_version = 9});
    }
    runtime::Task<void> await_successor(runtime::Duration limit) {
        co_await partition->await_successor(shard.now() + limit);
        ++ended_waits;
    }

    std::unique_ptr<Partition> partition;
    std::int32_t partition_epoch = 0;
    std::optional<ErrorCode> verdict;
    int heartbeats = 0;
    int ended_waits = 0;
    bool has_session = true;
};

TEST_F(PartitionConfirmationTest, OnlyLaterFetchesOfAllInSyncFollowersConfirm) {
    confirm();
    EXPECT_TRUE(fetch_as(second, shard.now() - 1ms)) << "it may have been on its way";
    EXPECT_FALSE(fetch_as(third, shard.now()));
    EXPECT_EQ(verdict, std::nullopt);
    EXPECT_FALSE(fetch_as(second, shard.now()));
    EXPECT_EQ(verdict, ErrorCode::none);
    EXPECT_EQ(heartbeats, 0);
}

TEST_F(PartitionConfirmationTest, LeavingLeaderTakesOnlyRetries) {
    ASSERT_EQ(append(0), ErrorCode::none);
    tools.is_leaving = true;
    EXPECT_EQ(append(1), ErrorCode::not_leader_or_follower);
    EXPECT_EQ(append(0), ErrorCode::none);
    EXPECT_EQ(partition->log().log_end(), Offset(1));
}

TEST_F(PartitionConfirmationTest, RefusalOfALeavingLeaderWaitsForItsSuccessorOrTheDeadline) {
    tools.is_leaving = true;
    tools.handover_deadline = shard.now() + 4s;
    EXPECT_TRUE(outcome_of(0).awaits_successor);
    runtime::spawn(shard, await_successor(1s));
    runtime::spawn(shard, await_successor(4s));
    lead({self, second});
    settle();
    EXPECT_EQ(ended_waits, 0);
    pass(2s);
    EXPECT_EQ(ended_waits, 1);
    partition->follow(LeaderEpoch(4));
    settle();
    EXPECT_EQ(ended_waits, 2);
}

TEST_F(PartitionConfirmationTest, NoRefusalWaitsBeyondTheDeadlineOfTheHandover) {
    tools.handover_deadline = shard.now() + 1s;
    runtime::spawn(shard, await_successor(30s));
    pass(2s);
    EXPECT_EQ(ended_waits, 1);
    runtime::spawn(shard, await_successor(30s));
    settle();
    EXPECT_EQ(ended_waits, 2);
}

TEST_F(PartitionConfirmationTest, SilentFollowerMayBeTheSuccessor) {
    confirm();
    fetch_as(second, shard.now());
    pass(5s);
    EXPECT_EQ(verdict, ErrorCode::request_timed_out);
    confirm();
    partition->follow(LeaderEpoch(4));
    settle();
    EXPECT_EQ(verdict, ErrorCode::not_leader_or_follower);
}

TEST_F(PartitionConfirmationTest, ControllerReplacesASilentFollowerWhereThatIsAllowed) {
    confirm(shard.now() + 1s);
    EXPECT_EQ(heartbeats, 0);
    pass(1s);
    EXPECT_EQ(verdict, ErrorCode::none);
    EXPECT_EQ(heartbeats, 1);
}

TEST_F(PartitionConfirmationTest, LeaderBelowTheMinimumNeedsTheController) {
    lead({self});
    confirm();
    EXPECT_EQ(verdict, ErrorCode::none);
    has_session = false;
    confirm();
    EXPECT_EQ(verdict, ErrorCode::request_timed_out);
}

TEST_F(PartitionConfirmationTest, LeaderWithoutLeaseServesWhileItsFollowersFetch) {
    tools.may_be_replaced = [] { return true; };
    pass(10s);
    fetch_as(second, shard.now());
    partition->check_contact();
    EXPECT_EQ(append(0), ErrorCode::not_leader_or_follower);
    EXPECT_EQ(partition->read({.offset = Offset(0)}, nullptr).error, ErrorCode::not_leader_or_follower);
    EXPECT_EQ(partition->find_offset(Timestamp(-1), no_leader_epoch, Isolation::read_uncommitted).error,
              ErrorCode::not_leader_or_follower);
    fetch_as(third, shard.now());
    partition->check_contact();
    EXPECT_EQ(append(0), ErrorCode::none);
}

TEST_F(PartitionConfirmationTest, CutOffLeaderRejectsATransactionWithoutAskingItsCoordinator) {
    protocol::BatchBuilder builder(
        {.producer_id = ProducerId(5), .producer_epoch = ProducerEpoch(0), .base_sequence = 0, .transactional = true});
    builder.append({.timestamp = shard.clock().wall_time(), .value = bytes_of("v")});
    Bytes batch = builder.finish();
    EXPECT_NE(partition->begin_verification(batch, 2), no_guard);
    tools.may_be_replaced = [] { return true; };
    pass(10s);
    partition->check_contact();
    EXPECT_EQ(partition->begin_verification(batch, 2), no_guard);
    EXPECT_EQ(partition->append(batch, {.acks_all = true}).error, ErrorCode::not_leader_or_follower);
}

TEST_F(PartitionConfirmationTest, SettingRestoresKafkasBehaviour) {
    tools.confirms_leaders = false;
    tools.may_be_replaced = [] { return true; };
    pass(10s);
    partition->check_contact();
    confirm();
    EXPECT_EQ(verdict, ErrorCode::none);
    EXPECT_EQ(append(0), ErrorCode::none);
}

TEST_F(PartitionConfirmationTest, GapAfterAnElectionIsRetriableForAWhile) {
    EXPECT_EQ(append(1), ErrorCode::not_enough_replicas) << "the first batch may have been refused";
    EXPECT_EQ(append(0), ErrorCode::none);
    EXPECT_EQ(append(2), ErrorCode::not_enough_replicas);
    pass(SequenceGaps::after_election);
    EXPECT_EQ(append(2), ErrorCode::out_of_order_sequence_number);
    EXPECT_EQ(append(1), ErrorCode::none);
}

TEST_F(PartitionConfirmationTest, QuietProducerGetsItsTimeLongAfterTheElection) {
    EXPECT_EQ(append(0), ErrorCode::none);
    partition->lead(
        {.leader_epoch = LeaderEpoch(4), .leader = self, .replicas = {self, second}, .isr = {self, second}});
    pass(1h);
    EXPECT_EQ(append(2), ErrorCode::not_enough_replicas);
    pass(SequenceGaps::after_election);
    EXPECT_EQ(append(2), ErrorCode::out_of_order_sequence_number);
}

TEST_F(PartitionConfirmationTest, ForgottenProducerContinuesWithItsFirstRetry) {
    pass(1h);
    EXPECT_EQ(append(7), ErrorCode::not_enough_replicas);
    EXPECT_EQ(append(8), ErrorCode::not_enough_replicas);
    EXPECT_EQ(append(8), ErrorCode::not_enough_replicas) << "it would pass the refused batch";
    EXPECT_EQ(append(7), ErrorCode::none);
    EXPECT_EQ(append(8), ErrorCode::none);
}

TEST_F(PartitionConfirmationTest, ForgottenProducerContinuesOnceTheCauseOfARefusalIsGone) {
    lead({self});
    EXPECT_EQ(append(7, true), ErrorCode::not_enough_replicas);
    lead({self, second});
    EXPECT_EQ(append(7, true), ErrorCode::none);
}

TEST_F(PartitionConfirmationTest, GapAfterARefusalIsRetriableForAWhile) {
    pass(SequenceGaps::after_election);
    lead({self});
    EXPECT_EQ(append(0, true), ErrorCode::not_enough_replicas);
    lead({self, second});
    EXPECT_EQ(append(1, true), ErrorCode::not_enough_replicas) << "it would pass the refused batch";
    EXPECT_EQ(append(0, true), ErrorCode::none);
    EXPECT_EQ(append(1, true), ErrorCode::none);
    EXPECT_EQ(append(3, true), ErrorCode::not_enough_replicas);
    pass(SequenceGaps::after_refusal);
    EXPECT_EQ(append(3, true), ErrorCode::out_of_order_sequence_number);
}

}  // namespace
}  // namespace moldau::replication
