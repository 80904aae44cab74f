// How a leader judges its followers: what counts as replicated, and who is in sync.

#include <chrono>

#include <gtest/gtest.h>

#include <moldau/replication/followers.h>

namespace moldau::replication {
namespace {

using namespace std::chrono_literals;
using protocol::ErrorCode;

constexpr runtime::Duration max_lag = 30s;
constexpr Offset everywhere{std::numeric_limits<std::int64_t>::max()};

class FollowersTest : public testing::Test {
 protected:
    static Assignment three(std::vector<NodeId> isr, std::int32_t partition_epoch = 0) {
        return {.leader_epoch = LeaderEpoch(3),
                .partition_epoch = partition_epoch,
                .leader = NodeId(1),
                .replicas = {NodeId(1), NodeId(2), NodeId(3)},
                .isr = std::move(isr)};
    }
    static Assignment all(std::int32_t partition_epoch = 0) {
        return three({NodeId(1), NodeId(2), NodeId(3)}, partition_epoch);
    }
    void fetch(int node, int position, int log_start = 0) {
        pulse->last = now;
        followers.on_fetch({.replica = NodeId(node),
                            .broker_epoch = BrokerEpoch(node * 10),
                            .pulse = pulse,
                            .log_start = Offset(log_start)},
                           Offset(position), log_end, now);
    }
    void append(int count) {
        followers.on_append(log_end);
        log_end = log_end + count;
    }
    Offset replicated() const { return followers.replicated_end(brokers, log_end, now, max_lag); }
    std::optional<std::vector<NodeId>> change() {
        const auto asked = followers.take_change(brokers, high_watermark, log_end, now, max_lag);
        if (!asked) return std::nullopt;
        std::vector<NodeId> ids;
        for (const auto& [id, epoch] : asked->isr) ids.push_back(id);
        return ids;
    }

    Followers followers;
    ActiveBrokers brokers{{NodeId(1), BrokerEpoch(10)}, {NodeId(2), BrokerEpoch(20)}, {NodeId(3), BrokerEpoch(30)}};
    std::shared_ptr<FetchPulse> pulse = std::make_shared<FetchPulse>();
    runtime::TimePoint now{1000s};
    Offset log_end{100};
    Offset high_watermark{90};
};

TEST_F(FollowersTest, ConsumersReadFromTheReplicaThatHasCopiedMost) {
    followers.lead(three({NodeId(1), NodeId(2)}), log_end, now);
    const std::vector<NodeId> both{NodeId(2), NodeId(3)};
    EXPECT_EQ(followers.most_advanced(both, Offset(0)), no_node);
    fetch(2, 95);
    fetch(3, 100);
    EXPECT_EQ(followers.most_advanced(both, Offset(95)), NodeId(2)) << "the other one is not in sync";
    EXPECT_EQ(followers.most_advanced(both, Offset(96)), no_node);
    followers.update(all(1));
    EXPECT_EQ(followers.most_advanced(both, Offset(95)), NodeId(3));
    EXPECT_EQ(followers.most_advanced({}, Offset(95)), no_node);
    fetch(3, 100, 96);
    EXPECT_EQ(followers.most_advanced(both, Offset(95)), NodeId(2)) << "the other one has deleted that record";
}

TEST_F(FollowersTest, OnlyTheDurableEndOfAFetchAheadCounts) {
    followers.lead(three({NodeId(1), NodeId(2)}), log_end, now);
    followers.on_fetch({.replica = NodeId(2), .durable_end = Offset(90), .connection = 7, .number = 5}, Offset(95),
                       log_end, now);
    const auto after = [this](std::uint64_t connection, std::uint64_t fetch_number, int epoch, int end) {
        followers.on_synced({NodeId(2), connection, fetch_number, LeaderEpoch(epoch), Offset(end)});
        return replicated();
    };
    EXPECT_EQ(after(6, 5, 3, 93), Offset(90)) << "another connection";
    EXPECT_EQ(after(7, 4, 3, 93), Offset(90)) << "older than the fetch";
    EXPECT_EQ(after(7, 5, 2, 93), Offset(90)) << "another epoch";
    EXPECT_EQ(after(7, 5, 3, 93), Offset(93));
    EXPECT_EQ(after(7, 6, 3, 99), Offset(95)) << "no fetch has shown that the rest agrees";
    followers.restart(Offset(50));
    EXPECT_EQ(after(7, 6, 3, 95), no_offset);
}

TEST_F(FollowersTest, FollowerThatFetchesAheadStaysInSyncUntilItsDiskHangs) {
    followers.lead(three({NodeId(1), NodeId(2)}), log_end, now);
    const auto fetch_for_a_minute = [this](Offset durable_limit) {
        for (int i = 0; i < 60; ++i, now += 1s) {
            const Offset offset = log_end;
            append(1);
            followers.on_fetch({.replica = NodeId(2), .durable_end = std::min(offset - 3, durable_limit)}, offset,
                               log_end, now);
        }
    };
    fetch_for_a_minute(everywhere);
    EXPECT_EQ(change(), std::nullopt);
    fetch_for_a_minute(log_end);
    EXPECT_EQ(change(), std::vector{NodeId(1)});
}

TEST_F(FollowersTest, NobodyWaitsForARestartedFollowerThatIsBehind) {
    followers.lead(all(), log_end, now);
    fetch(2, 100);
    fetch(3, 100);
    followers.update(three({NodeId(1), NodeId(3)}, 1));
    now += 5s;
    append(1000);
    fetch(2, 100);
    fetch(3, 1100);
    EXPECT_EQ(replicated(), Offset(1100));
}

TEST_F(FollowersTest, FollowerWhoseBrokerIsGoneLeavesTheSetAtOnce) {
    followers.lead(all(), log_end, now);
    fetch(2, 100);
    fetch(3, 100);
    EXPECT_FALSE(change());
    brokers.erase(NodeId(3));
    EXPECT_EQ(change(), (std::vector{NodeId(1), NodeId(2)}));
}

TEST_F(FollowersTest, OnlyReplicaWaitsForNobody) {
    followers.lead({.leader_epoch = LeaderEpoch(1), .leader = NodeId(1), .replicas = {NodeId(1)}, .isr = {NodeId(1)}},
                   log_end, now);
    EXPECT_TRUE(followers.is_alone());
    EXPECT_EQ(replicated(), everywhere);
    EXPECT_TRUE(followers.has_enough(3));
}

TEST_F(FollowersTest, NewLeaderKnowsNothingUntilAllInSyncHaveFetched) {
    followers.lead(all(), log_end, now);
    fetch(2, 100);
    EXPECT_EQ(replicated(), no_offset);
    fetch(3, 95);
    EXPECT_EQ(replicated(), Offset(95));
    fetch(3, 100);
    EXPECT_EQ(replicated(), Offset(100));
}

TEST_F(FollowersTest, LaggingFollowerLeavesTheSet) {
    followers.lead(all(), log_end, now);
    fetch(2, 100);
    fetch(3, 100);
    append(10);
    now += 20s;
    fetch(2, 110);
    EXPECT_EQ(change(), std::nullopt);
    now += 11s;
    EXPECT_EQ(change(), (std::vector{NodeId(1), NodeId(2)}));
    EXPECT_EQ(replicated(), Offset(100)) << "until the controller agrees";
    followers.on_answer({.partition_epoch = 1, .isr = {NodeId(1), NodeId(2)}});
    EXPECT_EQ(replicated(), Offset(110));
    EXPECT_TRUE(followers.has_enough(2));
    EXPECT_FALSE(followers.has_enough(3));
}

TEST_F(FollowersTest, SilentFollowerAtTheHighWatermarkRejoinsOnlyAfterAFetch) {
    followers.lead(three({NodeId(1), NodeId(2)}), log_end, now);
    fetch(2, 100);
    high_watermark = Offset(100);  // it stands still below min.insync.replicas
    append(10);
    now += 31s;
    ASSERT_EQ(change(), (std::vector{NodeId(1)}));
    followers.on_answer({.partition_epoch = 1, .isr = {NodeId(1)}});
    EXPECT_EQ(change(), std::nullopt);
    fetch(2, 100);
    ASSERT_EQ(change(), (std::vector{NodeId(1), NodeId(2)}));
    followers.on_answer({.asked_partition_epoch = 1, .partition_epoch = 2, .isr = {NodeId(1), NodeId(2)}});
    EXPECT_EQ(change(), std::nullopt) << "it has time to catch up";
}

TEST_F(FollowersTest, SessionWithoutNewsKeepsIdleFollowerInSync) {
    followers.lead(all(), log_end, now);
    fetch(2, 100);
    fetch(3, 100);
    now += 1h;
    pulse->last = now;  // other partitions of the session were fetched
    append(1);
    EXPECT_EQ(change(), std::nullopt);
}

TEST_F(FollowersTest, LateRequestOfFormerSessionLetsTheFollowerBeginAnew) {
    followers.lead(all(), log_end, now);
    const auto former = std::make_shared<FetchPulse>();
    const auto ask = [&](const std::shared_ptr<FetchPulse>& session, int position) {
        followers.on_fetch({.replica = NodeId(2), .broker_epoch = BrokerEpoch(20), .pulse = session}, Offset(position),
                           log_end, now);
    };
    ask(former, 80);
    ask(pulse, 100);
    EXPECT_TRUE(former->is_overtaken);
    EXPECT_FALSE(pulse->is_overtaken);
    ask(former, 80);
    EXPECT_TRUE(pulse->is_overtaken) << "or the leader would wait for what the follower has long had";
}

TEST_F(FollowersTest, FollowerUnderConstantLoadIsInSync) {
    followers.lead(all(), log_end, now);
    for (int i = 0; i < 10; ++i) {
        const auto before = static_cast<int>(log_end.value());
        now += 10s;
        append(100);
        fetch(2, before);
        fetch(3, before);
        EXPECT_EQ(change(), std::nullopt) << i;
    }
}

TEST_F(FollowersTest, FollowerJoinsAtTheHighWatermarkAndTheEpochStart) {
    followers.lead(three({NodeId(1)}), log_end, now);
    fetch(2, 95);
    EXPECT_EQ(change(), std::nullopt) << "it may have records that the leader has not";
    append(5);
    high_watermark = Offset(103);
    fetch(2, 102);
    EXPECT_EQ(change(), std::nullopt);
    fetch(2, 103);
    EXPECT_EQ(change(), (std::vector{NodeId(1), NodeId(2)}));
    EXPECT_EQ(replicated(), Offset(103)) << "the controller may have taken it in already";
}

TEST_F(FollowersTest, OnlyActiveBrokersOfTheirPresentEpochJoin) {
    followers.lead(three({NodeId(1)}), log_end, now);
    brokers.erase(NodeId(2));
    fetch(2, 100);
    EXPECT_EQ(change(), std::nullopt);
    brokers[NodeId(2)] = BrokerEpoch(21);
    EXPECT_EQ(change(), std::nullopt) << "an earlier process run has fetched";
    brokers[NodeId(2)] = BrokerEpoch(20);
    EXPECT_EQ(change(), (std::vector{NodeId(1), NodeId(2)}));
}

TEST_F(FollowersTest, AnswerDecidesWhetherToAskAgain) {
    followers.lead(three({NodeId(1)}), log_end, now);
    fetch(2, 100);
    ASSERT_TRUE(change());
    EXPECT_EQ(change(), std::nullopt) << "one change at a time";
    followers.on_answer({.error = ErrorCode::ineligible_replica});
    ASSERT_TRUE(change());
    followers.on_answer({.error = ErrorCode::invalid_update_version});
    EXPECT_EQ(change(), std::nullopt) << "it may be in force";
    followers.update(three({NodeId(1), NodeId(2)}, 1));
    EXPECT_EQ(change(), std::nullopt);
    fetch(3, 100);
    EXPECT_EQ(change(), (std::vector{NodeId(1), NodeId(2), NodeId(3)}));
}

TEST_F(FollowersTest, OldNewsDoNotEndALaterChange) {
    followers.lead(three({NodeId(1)}), log_end, now);
    fetch(2, 100);
    ASSERT_TRUE(change());
    followers.update(three({NodeId(1)}, 1));
    ASSERT_TRUE(change());
    followers.on_answer({.asked_partition_epoch = 0, .error = ErrorCode::ineligible_replica});
    EXPECT_EQ(change(), std::nullopt);
    followers.update(three({NodeId(1)}, 1));
    EXPECT_EQ(change(), std::nullopt);
}

TEST_F(FollowersTest, OldMetadataDoesNotUndoAnAnswer) {
    followers.lead(three({NodeId(1)}), log_end, now);
    fetch(2, 100);
    ASSERT_TRUE(change());
    followers.on_answer({.partition_epoch = 5, .isr = {NodeId(1), NodeId(2)}});
    followers.update(three({NodeId(1)}, 4));
    EXPECT_TRUE(followers.has_enough(2));
}

TEST_F(FollowersTest, ReplicasThatAMoveAddsCountOnlyAfterOneHasLeftAgain) {
    Assignment moving = three({NodeId(1)});
    moving.awaited_replicas = 2;
    followers.lead(moving, log_end, now);
    EXPECT_TRUE(followers.has_enough(2));
    fetch(2, 100);
    ASSERT_TRUE(change());
    followers.on_answer({.partition_epoch = 1, .isr = {NodeId(1), NodeId(2)}});
    EXPECT_TRUE(followers.has_enough(2));
    brokers.erase(NodeId(2));
    ASSERT_TRUE(change());
    followers.on_answer({.asked_partition_epoch = 1, .partition_epoch = 2, .isr = {NodeId(1)}});
    EXPECT_FALSE(followers.has_enough(2)) << "the controller may elect replica 2";
}

}  // namespace
}  // namespace moldau::replication
