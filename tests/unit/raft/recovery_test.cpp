// A voter that has lost its log or its votes, and quorums with two histories.

#include <gtest/gtest.h>

#include "unit/raft/quorum_fixture.h"

namespace moldau::raft {
namespace {

ElectionState in_epoch(int epoch, RecoveryState recovery = RecoveryState::none) {
    return {.epoch = LeaderEpoch(epoch), .leader_id = no_node, .voted = std::nullopt, .recovery = recovery};
}

class RecoveryTest : public QuorumTest {
 protected:
    /// Starts with a log that ends at `end` in epoch 3, or with an empty one.
    void start(RecoveryState recovery, Offset end = Offset(0), Offset committed_end = Offset(0)) {
        Recovered recovered{.election = in_epoch(end == Offset(0) ? 0 : 3, recovery), .control = three_voters()};
        recovered.log_end = recovered.durable_end = end;
        recovered.committed_end = committed_end;
        if (end > Offset(0)) recovered.epochs.add(LeaderEpoch(3), Offset(0));
        open(std::move(recovered));
    }
    bool grants(int epoch, bool is_pre_vote, Offset end = Offset(20)) {
        const LeaderEpoch last_epoch(end == Offset(0) ? 0 : 3);
        const auto response = ask(vote(third, LeaderEpoch(epoch), is_pre_vote, end, last_epoch));
        return response && only(*response).vote_granted;
    }
    Message next_fetch(const ReplicaKey& voter) {
        auto request = asked<protocol::FetchRequest>(voter);
        EXPECT_TRUE(request);
        return request.value_or(Message{.body = Request(protocol::FetchRequest{})});
    }
    static NodeId sender_of(const Message& fetch) {
        return body<protocol::FetchRequest>(fetch).replica_state.replica_id;
    }
    /// Responds as a voter that does not lead.
    void report_epoch(const ReplicaKey& voter, int epoch, NodeId leader = no_node) {
        auto response = fetched(LeaderEpoch(epoch), no_offset);
        only(response).error_code = ErrorCode::not_leader_or_follower;
        only(response).current_leader.leader_id = leader;
        answer(next_fetch(voter), response);
    }
    /// Responds as the leader of epoch 5 to the fetch that asks where its log ends.
    void report_end(Offset end) {
        const Message fetch = next_fetch(second);
        const auto& asked = only(body<protocol::FetchRequest>(fetch));
        EXPECT_EQ(sender_of(fetch), no_node);
        EXPECT_GT(asked.fetch_offset, end);
        EXPECT_EQ(asked.last_fetched_epoch, LeaderEpoch(5));
        auto response = fetched(LeaderEpoch(5), Offset(2));
        only(response).diverging_epoch = {LeaderEpoch(5), end};
        answer(fetch, response);
    }
    void follow_second(int epoch) {
        sent.clear();
        ask(begin_epoch(second, LeaderEpoch(epoch)));
    }
};

TEST_F(RecoveryTest, EmptyVoterWithholdsVoteFromLogWithRecords) {
    start(RecoveryState::log_lost);
    EXPECT_FALSE(grants(3, true));
    EXPECT_FALSE(grants(4, false));
}

TEST_F(RecoveryTest, EmptyVoterFoundsClusterWithEmptyCandidate) {
    start(RecoveryState::log_lost);
    EXPECT_TRUE(grants(0, true, Offset(0)));
    EXPECT_EQ(core->recovery(), RecoveryState::log_lost);
    EXPECT_TRUE(grants(1, false, Offset(0)));
    EXPECT_EQ(core->recovery(), RecoveryState::none);
}

TEST_F(RecoveryTest, EmptyVoterLeadsNewClusterWithEmptyMajority) {
    start(RecoveryState::log_lost);
    tick(2000);
    answer_vote(second, LeaderEpoch(0), true);
    answer_vote(second, LeaderEpoch(1), true);
    EXPECT_EQ(core->role(), RoleKind::leader);
    core->check_invariants();
}

TEST_F(RecoveryTest, EmptyVoterDoesNotStandAfterHearingOfAnEpoch) {
    start(RecoveryState::log_lost);
    report_epoch(second, 3);
    tick(60'000);
    EXPECT_EQ(core->role(), RoleKind::unattached);
}

TEST_F(RecoveryTest, EmptyVoterInLaterEpochHeedsOneRefusal) {
    open({.election = in_epoch(2), .control = three_voters()});
    tick(2000);
    answer_vote(second, LeaderEpoch(2), true);
    ASSERT_EQ(core->role(), RoleKind::prospective) << "the second voter may have lost records that the third has";
    answer_vote(third, LeaderEpoch(2), false);
    EXPECT_EQ(core->role(), RoleKind::unattached);
    EXPECT_EQ(core->epoch(), LeaderEpoch(2));
}

TEST_F(RecoveryTest, EmptyVoterInLaterEpochStandsIfTheRefusingVoterNeverDoes) {
    open({.election = in_epoch(2), .control = three_voters()});
    for (int round = 0; round < 10; ++round) {
        tick(now_ms + 2000);
        answer_vote(second, LeaderEpoch(2), true);
        answer_vote(third, LeaderEpoch(2), false);
    }
    tick(now_ms + 2000);
    answer_vote(second, LeaderEpoch(2), true);
    EXPECT_EQ(core->role(), RoleKind::candidate);
}

TEST_F(RecoveryTest, EmptyVoterInLaterEpochStandsWhenAllAgree) {
    open({.election = in_epoch(2), .control = three_voters()});
    tick(2000);
    answer_vote(second, LeaderEpoch(2), true);
    answer_vote(third, LeaderEpoch(2), true);
    EXPECT_EQ(core->role(), RoleKind::candidate);
}

TEST_F(RecoveryTest, EmptyVoterInLaterEpochStandsWhenTheRestStaySilent) {
    open({.election = in_epoch(2), .control = three_voters()});
    tick(2000);
    answer_vote(second, LeaderEpoch(2), true);
    tick(4000);
    EXPECT_EQ(core->role(), RoleKind::candidate);
}

TEST_F(RecoveryTest, FetchesAreNotCountedUntilAllEpochsAreHeard) {
    start(RecoveryState::log_lost);
    follow_second(5);
    const Message first = next_fetch(second);
    EXPECT_EQ(sender_of(first), no_node);
    answer(first, fetched(LeaderEpoch(5), Offset(2), batch(Offset(0), LeaderEpoch(5), 2)));
    EXPECT_EQ(core->unheard_voters(), std::vector{third.id});

    report_epoch(third, 5, second.id);
    answer(next_fetch(second), fetched(LeaderEpoch(5), Offset(2)));
    // The leader may have committed more on the strength of the lost log.
    const Message counted = next_fetch(second);
    EXPECT_EQ(sender_of(counted), self.id);
    EXPECT_EQ(only(body<protocol::FetchRequest>(counted)).high_watermark, no_offset) << "it has not recovered";
    answer(counted, fetched(LeaderEpoch(5), Offset(4), batch(Offset(2), LeaderEpoch(5))));
    report_end(Offset(4));
    EXPECT_EQ(core->recovery(), RecoveryState::log_lost);
    answer(next_fetch(second), fetched(LeaderEpoch(5), Offset(4), batch(Offset(3), LeaderEpoch(5))));
    EXPECT_EQ(core->recovery(), RecoveryState::none);
    EXPECT_EQ(only(body<protocol::FetchRequest>(next_fetch(second))).high_watermark, Offset(4));
}

TEST_F(RecoveryTest, RecoveryIncludesUncommittedRecords) {
    start(RecoveryState::log_lost);
    follow_second(5);
    answer(next_fetch(second), fetched(LeaderEpoch(5), Offset(2), batch(Offset(0), LeaderEpoch(5), 2)));
    report_epoch(third, 5, second.id);
    answer(next_fetch(second), fetched(LeaderEpoch(5), Offset(2), batch(Offset(2), LeaderEpoch(5))));

    const Message counted = next_fetch(second);
    ASSERT_EQ(sender_of(counted), self.id);
    answer(counted, fetched(LeaderEpoch(5), Offset(2), batch(Offset(3), LeaderEpoch(5))));
    report_end(Offset(6));
    answer(next_fetch(second), fetched(LeaderEpoch(5), Offset(2), batch(Offset(4), LeaderEpoch(5))));
    EXPECT_EQ(core->recovery(), RecoveryState::log_lost) << "a late fetch from before the loss may acknowledge more";
    // The leader keeps writing, so no response is ever empty.
    answer(next_fetch(second), fetched(LeaderEpoch(5), Offset(2), batch(Offset(5), LeaderEpoch(5), 2)));
    EXPECT_EQ(core->recovery(), RecoveryState::none);
}

TEST_F(RecoveryTest, VoterWithoutVotesVotesOnlyAboveAllHeardEpochs) {
    start(RecoveryState::votes_lost, Offset(10));
    report_epoch(second, 4);
    EXPECT_FALSE(grants(4, true));
    tick(200);
    report_epoch(third, 4);
    EXPECT_EQ(core->recovery(), RecoveryState::none);
    EXPECT_FALSE(grants(4, false));
    EXPECT_TRUE(grants(5, false));
}

TEST_F(RecoveryTest, SkippedRecoveryVotesButDoesNotStand) {
    start(RecoveryState::skipped);
    tick(60'000);
    EXPECT_EQ(core->role(), RoleKind::unattached);
    EXPECT_TRUE(grants(4, false));
}

TEST_F(RecoveryTest, TruncationBelowCheckpointIsAConflict) {
    start(RecoveryState::none, Offset(10), Offset(6));
    follow_second(5);
    auto response = fetched(LeaderEpoch(5), no_offset);
    only(response).diverging_epoch = {LeaderEpoch(3), Offset(4)};
    answer(next_fetch(second), response);
    EXPECT_FALSE(truncated_to);
    EXPECT_TRUE(conflict);
}

TEST_F(RecoveryTest, SnapshotOfOlderEpochThanCommittedRecordsIsAConflict) {
    start(RecoveryState::none, Offset(10), Offset(6));
    follow_second(5);
    auto response = fetched(LeaderEpoch(5), no_offset);
    only(response).snapshot_id = {Offset(50), LeaderEpoch(2)};
    answer(next_fetch(second), response);
    EXPECT_TRUE(conflict);
}

TEST_F(RecoveryTest, OtherContentAtCommittedOffsetIsAConflict) {
    const Bytes own = batch(Offset(8), LeaderEpoch(3), 2);
    for (const int records : {2, 1}) {
        Recovered recovered{.election = in_epoch(3), .control = three_voters()};
        recovered.log_end = recovered.durable_end = recovered.committed_end = Offset(10);
        recovered.last_committed = {Offset(8), protocol::BatchView(own).crc()};
        recovered.epochs.add(LeaderEpoch(3), Offset(0));
        open(std::move(recovered));
        follow_second(5);
        const Message check = next_fetch(second);
        EXPECT_EQ(sender_of(check), no_node);
        EXPECT_EQ(only(body<protocol::FetchRequest>(check)).fetch_offset, Offset(8));
        answer(check, fetched(LeaderEpoch(5), Offset(12), batch(Offset(8), LeaderEpoch(3), records)));
        EXPECT_EQ(conflict.has_value(), records == 1);
        if (!conflict) EXPECT_EQ(only(body<protocol::FetchRequest>(next_fetch(second))).fetch_offset, Offset(10));
    }
}

TEST_F(RecoveryTest, ResponseThatNamesSecondLeaderIsAConflict) {
    start(RecoveryState::none, Offset(10));
    follow_second(5);
    report_epoch(second, 5, third.id);
    EXPECT_EQ(conflict, "nodes 2 and 3 both lead the metadata quorum in epoch 5");
}

TEST(ResumeElection, VoteFileReplacesQuorumState) {
    ElectionState vote = in_epoch(4);
    vote.voted = second;
    const auto decoded = decode_vote(encode_vote(vote, self));
    ASSERT_TRUE(decoded);
    EXPECT_EQ(resume_election({.vote = *decoded, .log_end = Offset(9), .log_epoch = LeaderEpoch(4)}), vote);
}

TEST(ResumeElection, VoteFileOfRelease06OpensAndIsWrittenAlike) {
    const std::string stored =
        R"({"version":1,"epoch":1,"votedId":3,"votedDirectoryId":"tmbthGTERGKdYq-2saapwA","recovery":"none"})";
    ElectionState vote = in_epoch(1);
    vote.voted = ReplicaKey{NodeId(3), Uuid::parse("tmbthGTERGKdYq-2saapwA").value()};
    const auto decoded = decode_vote(stored);
    ASSERT_TRUE(decoded);
    EXPECT_EQ(*decoded, vote);
    EXPECT_EQ(encode_vote(vote, self), stored);
}

TEST(ResumeElection, LeaderHasVotedForItself) {
    const auto decoded = decode_vote(encode_vote({.epoch = LeaderEpoch(4), .leader_id = self.id, .voted = {}}, self));
    ASSERT_TRUE(decoded);
    EXPECT_EQ(decoded->voted, self);
    EXPECT_FALSE(decode_vote(R"({"version":2})"));
}

TEST(ResumeElection, MissingOrStaleVoteFileMeansLostVotes) {
    const auto recovery_with = [](std::optional<ElectionState> vote, bool written_by_kafka) {
        return resume_election({.vote = vote,
                                .log_end = Offset(9),
                                .log_epoch = LeaderEpoch(4),
                                .written_by_kafka = written_by_kafka})
            .recovery;
    };
    EXPECT_EQ(recovery_with(std::nullopt, false), RecoveryState::votes_lost);
    EXPECT_EQ(recovery_with(in_epoch(3), false), RecoveryState::votes_lost);
    EXPECT_EQ(recovery_with(in_epoch(4), true), RecoveryState::votes_lost);
}

TEST(ResumeElection, UnfinishedRecoveryContinuesUnlessSkipped) {
    StoredElection stored{.quorum_state = in_epoch(4),
                          .vote = in_epoch(4, RecoveryState::log_lost),
                          .log_end = Offset(9),
                          .log_epoch = LeaderEpoch(2)};
    EXPECT_EQ(resume_election(stored).recovery, RecoveryState::log_lost);
    stored.skips_recovery = true;
    EXPECT_EQ(resume_election(stored).recovery, RecoveryState::none);
}

TEST(ResumeElection, EmptyOrRestoredDirectoryMeansLostLog) {
    EXPECT_EQ(resume_election({}).recovery, RecoveryState::log_lost);
    EXPECT_EQ(resume_election({.skips_recovery = true}).recovery, RecoveryState::skipped);
    EXPECT_EQ(resume_election({.quorum_state = in_epoch(4), .log_end = Offset(9), .is_restored = true}).recovery,
              RecoveryState::log_lost);
}

}  // namespace
}  // namespace moldau::raft
