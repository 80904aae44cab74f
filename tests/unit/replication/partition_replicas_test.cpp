// A partition with several replicas: what the leader sends to followers, and what followers send to consumers.

#include <chrono>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>

#include <moldau/protocol/batch_builder.h>

#include "partition_fixture.h"

namespace moldau::replication {
namespace {

using namespace std::chrono_literals;
using protocol::ErrorCode;

constexpr LeaderEpoch leader_epoch{3};
constexpr NodeId self{1};
constexpr NodeId in_sync{2};
constexpr NodeId moving{3};

class PartitionReplicasTest : public PartitionFixture {
 protected:
    void SetUp() override {
        PartitionFixture::SetUp();
        auto opened = open_log();
        ASSERT_TRUE(opened) << opened.error().message;
        partition.emplace(tools, std::move(*opened), PartitionConfig{});
    }

    void lead() {
        partition->lead({.leader_epoch = leader_epoch,
                         .leader = self,
                         .replicas = {self, in_sync, moving},
                         .isr = {self, in_sync}});
    }
    static Bytes batch(Offset base, LeaderEpoch epoch = leader_epoch) {
        protocol::BatchBuilder builder({.base_offset = base, .leader_epoch = epoch});
        builder.append({.timestamp = Timestamp(1), .value = bytes_of(std::string(1000, 'v'))});
        return builder.finish();
    }
    void append() {
        Bytes records = batch(Offset(0));
        ASSERT_EQ(partition->append(records, {.acks_all = false, .produce_version = 9}).error, ErrorCode::none);
    }
    ReadOutcome fetch_as(NodeId replica, Offset offset, Offset log_start = Offset(0)) {
        return partition->read({.offset = offset,
                                .max_bytes = 100'000,
                                .follower = ReplicaFetch{.replica = replica, .log_start = log_start}},
                               nullptr);
    }
    Result<> append_fetched(Offset base, Offset high_watermark) {
        return partition->copying.append_fetched(batch(base), leader_epoch,
                                                 {.high_watermark = high_watermark, .log_start = Offset(0)});
    }
    ReadOutcome consume(Offset offset, LeaderEpoch current = no_leader_epoch) {
        return partition->read(
            {.offset = offset, .current_leader_epoch = current, .max_bytes = 100'000, .may_follow = true}, nullptr);
    }
    void throttle(std::int64_t rate) {
        PartitionConfig config;
        config.throttled_as_leader.all = true;
        config.throttled_as_follower.all = true;
        partition->set_config(config, partition->log().config());
        tools.throttles->as_leader.set_rate(rate);
        tools.throttles->as_follower.set_rate(rate);
    }

    std::optional<Partition> partition;
};

TEST_F(PartitionReplicasTest, LeaderHoldsBackThrottledFollowersOutOfSync) {
    lead();
    throttle(1000);
    append();
    ASSERT_TRUE(fetch_as(moving, Offset(0)).records);
    const ReadOutcome held_back = fetch_as(moving, Offset(0));
    EXPECT_EQ(held_back.error, ErrorCode::none);
    EXPECT_FALSE(held_back.records);
    EXPECT_EQ(held_back.log_end, Offset(1)) << "the fetch session must read it again";
    EXPECT_TRUE(fetch_as(in_sync, Offset(0)).records);
    shard.advance(2s);
    EXPECT_TRUE(fetch_as(moving, Offset(0)).records);
}

TEST_F(PartitionReplicasTest, RecordWithAcks1IsVisibleOnceItIsOnTheLeadersDisk) {
    lead();
    append();
    EXPECT_EQ(fetch_as(in_sync, Offset(1)).error, ErrorCode::none);
    EXPECT_EQ(partition->high_watermark(), Offset(0));
    settle();
    EXPECT_EQ(partition->high_watermark(), Offset(1));
}

TEST_F(PartitionReplicasTest, FollowerPausesWhileItLagsAndItsThrottleIsUsedUp) {
    partition->follow(leader_epoch);
    throttle(1000);
    ASSERT_TRUE(append_fetched(Offset(0), Offset(2)));
    EXPECT_GT(partition->copying.throttle_time(), 1s);
    shard.advance(2s);
    EXPECT_EQ(partition->copying.throttle_time(), runtime::Duration{});
    ASSERT_TRUE(append_fetched(Offset(1), Offset(2)));
    EXPECT_EQ(partition->copying.throttle_time(), runtime::Duration{}) << "it has all that is committed";
    settle();
}

TEST_F(PartitionReplicasTest, BatchAcrossTheLogEndShowsADivergenceBeforeTheLeadersStart) {
    partition->follow(leader_epoch);
    ASSERT_TRUE(append_fetched(Offset(0), Offset(0)));
    ASSERT_TRUE(append_fetched(Offset(1), Offset(0)));
    protocol::BatchBuilder builder({.base_offset = Offset(1), .leader_epoch = leader_epoch + 1});
    for (int i = 0; i < 3; ++i) builder.append({.timestamp = Timestamp(1), .value = bytes_of("v")});
    const Bytes across = builder.finish();
    EXPECT_EQ(partition->copying.hidden_divergence(across, Offset(2)), Offset(1));
    EXPECT_FALSE(partition->copying.hidden_divergence(across, Offset(1)))
        << "the leader still has the epochs to compare";
    EXPECT_FALSE(partition->copying.hidden_divergence(batch(Offset(2)), Offset(2)));
    settle();
}

TEST_F(PartitionReplicasTest, FollowerTakesTheRestOfAPlaceholderAcrossItsLogEnd) {
    partition->follow(leader_epoch);
    ASSERT_TRUE(append_fetched(Offset(0), Offset(0)));
    ASSERT_TRUE(append_fetched(Offset(1), Offset(0)));
    const Bytes placeholder =
        protocol::empty_batch({.base_offset = Offset(1), .leader_epoch = leader_epoch}, Offset(4), no_timestamp);
    ASSERT_TRUE(partition->copying.append_fetched(placeholder, leader_epoch, {Offset(0), Offset(0)}));
    EXPECT_EQ(partition->copying.position().next, Offset(5));
    ASSERT_TRUE(append_fetched(Offset(5), Offset(0)));
    settle();
    partition->check_invariants();
}

TEST_F(PartitionReplicasTest, FollowerServesConsumersUpToItsHighWatermark) {
    partition->follow(leader_epoch);
    ASSERT_TRUE(append_fetched(Offset(0), Offset(1)));
    ASSERT_TRUE(append_fetched(Offset(1), Offset(1)));
    const ReadOutcome committed = consume(Offset(0), leader_epoch);
    ASSERT_TRUE(committed.records);
    EXPECT_EQ(committed.high_watermark, Offset(1));
    EXPECT_EQ(committed.records->size_bytes, batch(Offset(0)).size());
    EXPECT_FALSE(consume(Offset(1)).records);
    EXPECT_EQ(consume(Offset(1)).error, ErrorCode::none);
    EXPECT_EQ(consume(Offset(0), LeaderEpoch(2)).error, ErrorCode::fenced_leader_epoch);
    EXPECT_EQ(consume(Offset(0), LeaderEpoch(4)).error, ErrorCode::unknown_leader_epoch);
    const ReadOutcome of_old_client = partition->read({.offset = Offset(0), .max_bytes = 1000}, nullptr);
    EXPECT_EQ(of_old_client.error, ErrorCode::not_leader_or_follower);
    settle();
}

TEST_F(PartitionReplicasTest, FollowerWakesConsumersWhenRecordsAreCommitted) {
    partition->follow(leader_epoch);
    ASSERT_TRUE(append_fetched(Offset(0), Offset(0)));
    int woken = 0;
    const auto waiter = std::make_shared<FetchWaiter>(shard, [&] { ++woken; });
    static_cast<void>(partition->read({.offset = Offset(0), .max_bytes = 1000, .may_follow = true}, waiter));
    ASSERT_TRUE(
        partition->copying.append_fetched({}, leader_epoch, {.high_watermark = Offset(1), .log_start = Offset(0)}));
    EXPECT_EQ(woken, 1);
    settle();
}

TEST_F(PartitionReplicasTest, RecordsAreGoneOnceAllLiveFollowersHaveDeletedThem) {
    lead();
    tools.brokers = std::make_shared<ActiveBrokers>(ActiveBrokers{{self, BrokerEpoch(1)}, {in_sync, BrokerEpoch(1)}});
    append();
    settle();
    static_cast<void>(fetch_as(in_sync, Offset(1)));
    ASSERT_EQ(partition->delete_records(Offset(1)).log_start, Offset(1));
    EXPECT_EQ(partition->low_watermark().log_start, Offset(0));
    static_cast<void>(fetch_as(in_sync, Offset(1), Offset(1)));
    EXPECT_EQ(partition->low_watermark().log_start, Offset(1));
    partition->follow(LeaderEpoch(4));
    EXPECT_EQ(partition->low_watermark().error, ErrorCode::not_leader_or_follower);
    settle();
}

TEST_F(PartitionReplicasTest, NobodyWaitsForAFollowerThatWasAboutToJoinAndDied) {
    tools.brokers = std::make_shared<ActiveBrokers>(ActiveBrokers{{self, BrokerEpoch(1)}, {moving, BrokerEpoch(1)}});
    partition->lead({.leader_epoch = leader_epoch, .leader = self, .replicas = {self, moving}, .isr = {self}});
    append();
    settle();
    static_cast<void>(fetch_as(moving, Offset(0)));
    append();
    settle();
    static_cast<void>(fetch_as(moving, Offset(1)));
    append();
    settle();
    ASSERT_EQ(partition->high_watermark(), Offset(2));
    tools.brokers = std::make_shared<ActiveBrokers>(ActiveBrokers{{self, BrokerEpoch(1)}});
    partition->check_followers();
    EXPECT_EQ(partition->high_watermark(), Offset(3));
}

TEST_F(PartitionReplicasTest, FollowerDeletesRecordsOnAFullDiskToo) {
    partition->follow(leader_epoch);
    ASSERT_TRUE(append_fetched(Offset(0), Offset(1)));
    settle();
    disk.capacity_bytes = 0;
    ASSERT_TRUE(directory->refresh_free_space());
    EXPECT_FALSE(
        partition->copying.append_fetched({}, leader_epoch, {.high_watermark = Offset(1), .log_start = Offset(1)}));
    EXPECT_EQ(partition->copying.position().log_start, Offset(1));
}

TEST_F(PartitionReplicasTest, FollowerKeepsWhatItTookBeforeAFailure) {
    partition->follow(leader_epoch);
    Bytes records = batch(Offset(0), LeaderEpoch(1));
    Bytes later = batch(Offset(1));
    Bytes damaged = batch(Offset(2));
    damaged.back() ^= 1;
    records.insert(records.end(), later.begin(), later.end());
    records.insert(records.end(), damaged.begin(), damaged.end());
    ASSERT_FALSE(partition->copying.append_fetched(records, leader_epoch,
                                                   {.high_watermark = Offset(3), .log_start = Offset(0)}));
    ASSERT_EQ(partition->copying.position().next, Offset(1));
    settle();
    EXPECT_TRUE(partition->copying.position().is_kept) << "or it is never fetched again";
}

TEST_F(PartitionReplicasTest, FollowerKeepsASegmentBehindWhichNothingFits) {
    storage::LogConfig small = partition->log().config();
    small.segment_bytes = 1500;
    partition->set_config({}, small);
    partition->follow(leader_epoch);
    Bytes records = batch(Offset(0));
    disk.capacity_bytes = disk.used_bytes() + records.size();
    const Bytes second = batch(Offset(1));
    records.insert(records.end(), second.begin(), second.end());
    const Result<> appended =
        partition->copying.append_fetched(records, leader_epoch, {.high_watermark = Offset(2), .log_start = Offset(0)});
    ASSERT_FALSE(appended);
    ASSERT_EQ(appended.error().code, Errc::no_space);
    ASSERT_EQ(partition->copying.position().next, Offset(1));
    disk.capacity_bytes = UINT64_MAX;
    settle();
    EXPECT_TRUE(partition->copying.position().is_kept) << "or it is never fetched again";
}

TEST_F(PartitionReplicasTest, FollowerCopiesMessagesOfOldFormats) {
    std::set<std::filesystem::path> segments;
    for (const auto& entry : std::filesystem::directory_iterator(MOLDAU_GOLDEN_DIRECTORY "/log/old-formats-0"))
        if (entry.path().extension() == ".log") segments.insert(entry.path());
    const LeaderEpoch newest(100);
    partition->follow(newest);
    Bytes expected;
    for (const auto& segment : segments) {
        std::ifstream in(segment, std::ios::binary);
        const Bytes records(std::istreambuf_iterator<char>(in), {});
        // A response may end inside a message.
        for (const std::size_t size : {records.size() - 1, records.size()}) {
            const Result<> copied =
                partition->copying.append_fetched(ByteView(records).first(size), newest, {Offset(1000), Offset(0)});
            ASSERT_TRUE(copied) << copied.error().message;
        }
        expected.insert(expected.end(), records.begin(), records.end());
    }
    settle();
    ASSERT_GT(partition->copying.position().next, Offset(70));
    EXPECT_EQ(read_slice(consume(Offset(0)).records.value()), expected);
    open();
    EXPECT_EQ(log->log_end(), partition->copying.position().next) << "after recovery";
}

TEST_F(PartitionReplicasTest, FollowerRejectsOldMessageWithWrongCrc) {
    partition->follow(leader_epoch);
    Bytes old = batch(Offset(0));
    old[16] = 1;  // the magic
    const Result<> taken =
        partition->copying.append_fetched(old, leader_epoch, {.high_watermark = Offset(1), .log_start = Offset(0)});
    ASSERT_FALSE(taken);
    EXPECT_EQ(taken.error().code, Errc::corrupt);
}

TEST_F(PartitionReplicasTest, LeaderNamesTheReplicaNearTheConsumer) {
    lead();
    append();
    const NodeId nearby[] = {in_sync, moving};
    const auto consume_near = [&] {
        return partition->read({.offset = Offset(0), .max_bytes = 100'000, .may_follow = true, .nearby = nearby},
                               nullptr);
    };
    EXPECT_EQ(consume_near().preferred_replica, no_node) << "nothing is known of the followers yet";
    static_cast<void>(fetch_as(moving, Offset(1)));
    EXPECT_EQ(consume_near().preferred_replica, no_node) << "it is not in sync";
    static_cast<void>(fetch_as(in_sync, Offset(1)));
    const ReadOutcome outcome = consume_near();
    EXPECT_EQ(outcome.preferred_replica, in_sync);
    EXPECT_FALSE(outcome.records);
    settle();
}

TEST_F(PartitionReplicasTest, CoordinatorReadsWhatIsNotCommittedYet) {
    lead();
    append();
    EXPECT_EQ(partition->high_watermark(), Offset(0));
    EXPECT_FALSE(partition->read({.offset = Offset(0), .max_bytes = 100'000}, nullptr).records);
    EXPECT_TRUE(
        partition->read({.offset = Offset(0), .max_bytes = 100'000, .isolation = Isolation::log_end}, nullptr).records);
    settle();
}

}  // namespace
}  // namespace moldau::replication
