// How voters are added, removed and given new addresses.

#include "unit/raft/quorum_fixture.h"

namespace moldau::raft {
namespace {

TEST_F(QuorumTest, VotersAreAddedOnceCaughtUpAndOneAtATime) {
    lead();
    const ReplicaKey added{NodeId(4), Uuid::from_halves(4, 4)};
    protocol::AddRaftVoterRequest request;
    request.cluster_id.reset();
    request.voter_id = added.id;
    request.voter_directory_id = added.directory_id;
    request.listeners.push_back({.name = "CONTROLLER", .host = "four", .port = 9004});
    EXPECT_EQ(ask(request)->error_code, ErrorCode::request_timed_out) << "its own epoch is not committed";
    ask(fetch(second, LeaderEpoch(1), Offset(3), LeaderEpoch(1)));
    EXPECT_EQ(ask(request)->error_code, ErrorCode::request_timed_out) << "the new one has not fetched";
    auto at_end = fetch(added, LeaderEpoch(1), Offset(3), LeaderEpoch(1));
    at_end.topics.front().partitions.front().high_watermark = no_offset;
    ask(at_end);
    EXPECT_TRUE(ask(request)) << "without a high watermark the new one is still recovering, and would not vote";
    ASSERT_EQ(core->voters().size(), 3U);
    at_end.topics.front().partitions.front().high_watermark = Offset(3);
    ask(at_end);
    EXPECT_FALSE(ask(request));
    EXPECT_EQ(core->voters().size(), 4U) << "it counts once it is appended";
    sent.clear();
    core->step({.peer = second.id, .correlation = 5, .body = Request(request)}, at(now_ms));
    take();
    EXPECT_EQ(std::get<protocol::AddRaftVoterResponse>(std::get<Response>(sent.at(0).message.body)).error_code,
              ErrorCode::request_timed_out)
        << "the last change is not committed";
    sent.clear();
    for (const ReplicaKey& each : {second, third}) {
        core->step({.peer = each.id,
                    .correlation = 6,
                    .body = Request(fetch(each, LeaderEpoch(1), Offset(4), LeaderEpoch(1)))},
                   at(now_ms));
        take();
    }
    ASSERT_TRUE(answered<protocol::AddRaftVoterRequest>());
    EXPECT_EQ(answered<protocol::AddRaftVoterRequest>()->error_code, ErrorCode::none);
}

TEST_F(QuorumTest, RemovalIsRefusedWithoutAMajorityOfTheRemainingVoters) {
    lead();
    ask(fetch(second, LeaderEpoch(1), Offset(3), LeaderEpoch(1), Offset(3)));
    const auto removal_of = [](const ReplicaKey& voter) {
        protocol::RemoveRaftVoterRequest request;
        request.cluster_id.reset();
        request.voter_id = voter.id;
        request.voter_directory_id = voter.directory_id;
        return request;
    };
    const auto refusal = ask(removal_of(second));
    ASSERT_TRUE(refusal) << "the third voter was never heard of";
    EXPECT_EQ(refusal->error_code, ErrorCode::request_timed_out);
    EXPECT_EQ(core->voters().size(), 3U);

    for (const Offset known : {Offset(3), no_offset})
        ask(fetch(third, LeaderEpoch(1), Offset(3), LeaderEpoch(1), known));
    ask(removal_of(second));
    ASSERT_EQ(core->voters().size(), 3U) << "the third voter has begun to recover, and would not vote";

    ask(fetch(third, LeaderEpoch(1), Offset(3), LeaderEpoch(1), Offset(3)));
    tick(now_ms + 2900);
    ask(fetch(second, LeaderEpoch(1), Offset(3), LeaderEpoch(1), Offset(3)));
    tick(now_ms + 200);
    EXPECT_TRUE(ask(removal_of(second))) << "the third voter has been silent for more than 1.5 fetch timeouts";
    EXPECT_FALSE(ask(removal_of(third)));
    EXPECT_EQ(core->voters().size(), 2U);
}

TEST_F(QuorumTest, LeaderThatIsRemovedResignsOnceThatIsCommitted) {
    lead();
    ask(fetch(second, LeaderEpoch(1), Offset(3), LeaderEpoch(1), Offset(3)));
    ask(fetch(third, LeaderEpoch(1), Offset(3), LeaderEpoch(1), Offset(3)));
    protocol::RemoveRaftVoterRequest request;
    request.cluster_id.reset();
    request.voter_id = self.id;
    request.voter_directory_id = self.directory_id;
    EXPECT_FALSE(ask(request));
    EXPECT_EQ(core->role(), RoleKind::leader);
    ask(fetch(second, LeaderEpoch(1), Offset(4), LeaderEpoch(1)));
    EXPECT_EQ(core->role(), RoleKind::leader) << "it does not count itself any more";
    ask(fetch(third, LeaderEpoch(1), Offset(4), LeaderEpoch(1)));
    EXPECT_EQ(core->role(), RoleKind::resigned);
    const auto answer = answered<protocol::RemoveRaftVoterRequest>();
    ASSERT_TRUE(answer);
    EXPECT_EQ(answer->error_code, ErrorCode::none);
}

TEST_F(QuorumTest, RemovedLeaderStandsAgainWhileThatIsNotCommitted) {
    ControlHistory control;
    control.set_base(1, VoterSet({member(self), member(second)}));
    control.add({Offset(9), VoterSet({member(second)}).to_record()});
    Recovered recovered{.control = std::move(control)};
    recovered.log_end = recovered.durable_end = Offset(10);
    recovered.epochs.add(LeaderEpoch(1), Offset(0));
    recovered.election.epoch = LeaderEpoch(1);
    open(std::move(recovered));
    tick(2000);
    EXPECT_EQ(core->role(), RoleKind::prospective) << "its log is longer, so that the other one cannot win";
    answer_vote(second, LeaderEpoch(1), true);
    answer_vote(second, LeaderEpoch(2), true);
    EXPECT_EQ(core->role(), RoleKind::leader);
    ask(fetch(second, LeaderEpoch(2), Offset(11), LeaderEpoch(2)));
    EXPECT_EQ(core->role(), RoleKind::resigned);
    tick(10'000);
    EXPECT_EQ(core->role(), RoleKind::unattached);
}

TEST_F(QuorumTest, VoterTellsTheLeaderItsNewAddress) {
    open({.control = three_voters()}, {.self = self, .endpoints = {{"CONTROLLER", "moved", 1}}});
    ask(begin_epoch(second, LeaderEpoch(1)));
    tick(2);
    answer(*asked<protocol::FetchRequest>(second), fetched(LeaderEpoch(1), no_offset));
    now_ms = 2000;
    answer(*asked<protocol::FetchRequest>(second), fetched(LeaderEpoch(1), no_offset));
    const auto update = asked<protocol::UpdateRaftVoterRequest>(second);
    ASSERT_TRUE(update);
    EXPECT_EQ(body<protocol::UpdateRaftVoterRequest>(*update).listeners.at(0).host, "moved");
}

}  // namespace
}  // namespace moldau::raft
