// retry_until(), produce_batch() and create_schemas_topic().

#include <gtest/gtest.h>

#include <moldau/client/retry.h>
#include <moldau/client/schemas_topic.h>
#include <moldau/client/single_partition.h>
#include <moldau/protocol/messages/create_topics.h>
#include <moldau/protocol/messages/produce.h>

#include "fake_cluster.h"

namespace moldau::cli {
namespace {

using protocol::ErrorCode;
using StepResult = Outcome<std::optional<WaitReason>>;

runtime::Task<StepResult> scripted_step(StepResult result) {
    co_return result;
}

struct SingleCallsTest : testing::Test {
    /// The last result repeats.
    Outcome<> retry_with(const std::vector<StepResult>& results) {
        std::size_t next = 0;
        const auto step = [&] { return scripted_step(results[std::min(next++, results.size() - 1)]); };
        return run(shard, retry_until(session, session.deadline(), step));
    }

    runtime::ManualShard shard;
    FakeCluster cluster{shard};
    Session session{shard, cluster, {{{"x", 1}}, std::chrono::seconds(5)}};
};

TEST_F(SingleCallsTest, RetryEndsWhenDoneOrFailedOrLate) {
    const StepResult passing = std::unexpected(Failure{FailureKind::other, "passing", true});
    const StepResult waiting = std::optional<WaitReason>("waiting");
    const StepResult done = std::optional<WaitReason>();
    EXPECT_TRUE(retry_with({passing, waiting, done}));
    EXPECT_EQ(retry_with({waiting, failed(FailureKind::denied, "no"), done}).error().code, FailureKind::denied);
    const Outcome<> late = retry_with({passing, waiting});
    EXPECT_EQ(late.error().code, FailureKind::timed_out);
    EXPECT_EQ(late.error().message, "waiting");
}

TEST_F(SingleCallsTest, ProduceTriesOnceAndFindsTheNewLeaderForTheNextTry) {
    cluster.set_metadata(2, {{"t", {1}}});
    cluster.answer<protocol::ProduceRequest>([this](const protocol::ProduceRequest& request, const Asked& asked) {
        EXPECT_EQ(request.acks, -1);
        cluster.set_metadata(2, {{"t", {2}}});
        protocol::ProduceResponse response;
        auto& partition = response.responses.emplace_back().partition_responses.emplace_back();
        partition.error_code = asked.endpoint.port == 9002 ? ErrorCode::none : ErrorCode::not_leader_or_follower;
        partition.base_offset = Offset(7);
        return response;
    });
    const Outcome<Offset> first = run(shard, produce_batch(session, {"t", 0}, {}));
    ASSERT_FALSE(first);
    EXPECT_TRUE(first.error().retriable);
    EXPECT_EQ(cluster.asked_of(protocol::ProduceRequest::api_key).size(), 1U);
    EXPECT_TRUE(run(shard, produce_batch(session, {"t", 0}, {})) == Offset(7));
}

TEST_F(SingleCallsTest, SchemasTopicGetsTheReplicasThatFitAndMayExist) {
    std::vector<std::int16_t> created;
    cluster.answer<protocol::CreateTopicsRequest>(
        [&created](const protocol::CreateTopicsRequest& request, const Asked&) {
            protocol::CreateTopicsResponse response;
            auto& topic = response.topics.emplace_back();
            if (request.topics.front().replication_factor > 2) topic.error_code = ErrorCode::invalid_replication_factor;
            if (!created.empty()) topic.error_code = ErrorCode::topic_already_exists;
            return response;
        });
    const SchemasTopicOptions options{.on_created = [&created](std::int16_t replicas) { created.push_back(replicas); }};
    EXPECT_TRUE(run(shard, create_schemas_topic(session, options)));
    EXPECT_TRUE(run(shard, create_schemas_topic(session, options)));
    EXPECT_EQ(created, std::vector<std::int16_t>{2});
}

}  // namespace
}  // namespace moldau::cli
