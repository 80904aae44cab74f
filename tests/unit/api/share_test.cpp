// ShareFetch and ShareAcknowledge on a whole node: how long they wait, and which rights all share APIs need.

#include <gtest/gtest.h>

#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/messages/find_coordinator.h>
#include <moldau/protocol/messages/produce.h>

#include "serving_node.h"
#include "share_handlers.h"

namespace moldau::api {
namespace {

using namespace std::chrono_literals;
using protocol::ErrorCode;
using protocol::ShareAcknowledgeRequest;
using protocol::ShareFetchRequest;

class DenyOne final : public Authorizer {
 public:
    bool allows(const net::Peer&, Operation operation, ResourceType type, std::string_view) override {
        return denied != std::pair(operation, type);
    }
    bool allows_any(const net::Peer&, Operation, ResourceType) override { return true; }

    std::optional<std::pair<Operation, ResourceType>> denied;
};

class ShareApis : public testing::Test {
 protected:
    static constexpr std::int8_t accept = 1;
    static constexpr std::int8_t release = 2;

    void SetUp() override {
        serving_.start_with_topic("jobs");
        serving_.ask(protocol::FindCoordinatorRequest{.coordinator_keys = {"g"}}, 6);
        const auto reset = serving_.begin(reset_request(), 0);
        serving_.advance(100ms);
        const auto response = serving_.read<protocol::AlterShareGroupOffsetsRequest>(reset, 0);
        ASSERT_EQ(response.responses.at(0).partitions.at(0).error_code, ErrorCode::none);
    }
    void TearDown() override { serving_.stop(); }

    TopicId topic() { return serving_.find_topic("jobs")->id; }
    static protocol::AlterShareGroupOffsetsRequest reset_request() {
        return {"g", {{"jobs", {{PartitionIndex(0), Offset(0)}}}}};
    }

    ServingNode::Answer produce_with_stalled_disk(int records) {
        protocol::BatchBuilder builder({});
        for (int i = 0; i < records; ++i) builder.append({.timestamp = Timestamp(1), .value = bytes_of("job")});
        const Bytes batch = builder.finish();
        protocol::ProduceRequest request;
        request.acks = 1;
        request.topic_data.emplace_back().name = "jobs";
        request.topic_data[0].partition_data.emplace_back().records = protocol::Records::borrow(batch);
        return serving_.begin_with_stalled_disk(request, 12);
    }
    void produce(int records) {
        produce_with_stalled_disk(records);
        serving_.advance(1ms);
    }

    ShareFetchRequest fetch_request(const std::string& member, std::int32_t max_records = 100) {
        return {.group_id = "g",
                .member_id = protocol::Text(member),
                .share_session_epoch = epochs_[member]++,
                .max_wait_ms = 60'000,
                .max_records = max_records,
                .batch_size = 1000,
                .share_acquire_mode = 1,
                .topics = {{topic(), {{PartitionIndex(0)}}}}};
    }
    ShareAcknowledgeRequest ack_request(const std::string& member, std::int64_t first, std::int64_t last,
                                        std::int8_t type) {
        return {.group_id = "g",
                .member_id = protocol::Text(member),
                .share_session_epoch = epochs_[member]++,
                .topics = {{topic(), {{PartitionIndex(0), {{Offset(first), Offset(last), {type}}}}}}}};
    }
    ServingNode::Answer fetch(const std::string& member, std::int32_t max_records = 100) {
        return serving_.begin(fetch_request(member, max_records), 2);
    }

    /// Returns the acquired ranges as "first-last/count", or "waits".
    std::string acquired(const ServingNode::Answer& answer) {
        if (!*answer) return "waits";
        Bytes whole;
        for (const auto& piece : (*answer)->pieces) {
            if (const auto* bytes = std::get_if<Bytes>(&piece)) {
                whole.insert(whole.end(), bytes->begin(), bytes->end());
            } else {
                whole.resize(whole.size() + std::get<net::FileSlice>(piece).size);
            }
        }
        (*answer)->pieces = {whole};
        std::string text;
        for (const auto& each : serving_.read<ShareFetchRequest>(answer, 2).responses)
            for (const auto& range : each.partitions.at(0).acquired_records)
                text += fmt::format("{}-{}/{}", range.first_offset, range.last_offset, range.delivery_count);
        return text;
    }
    ErrorCode error_of_ack(const ServingNode::Answer& answer) {
        return serving_.read<ShareAcknowledgeRequest>(answer, 2).responses.at(0).partitions.at(0).error_code;
    }

    DenyOne authorizer_;
    ServingNode serving_{authorizer_,
                         {{"offsets.topic.num.partitions", "1"},
                          {"share.coordinator.state.topic.num.partitions", "1"},
                          {"group.share.partition.max.record.locks", "100"}}};
    std::map<std::string, std::int32_t> epochs_;
};

TEST_F(ShareApis, WaitingFetchesGetNewRecordsInTheirOrder) {
    for (const std::string member : {"a", "b", "c"}) fetch(member, 0);  // opens the session
    const auto first = fetch("a", 5);
    const auto second = fetch("b", 5);
    const auto third = fetch("c", 5);
    EXPECT_EQ(acquired(first), "waits");
    produce(8);
    EXPECT_EQ(acquired(first), "0-4/1");
    EXPECT_EQ(acquired(second), "5-7/1");
    EXPECT_EQ(acquired(third), "waits");
    produce(1);
    EXPECT_EQ(acquired(third), "8-8/1");
}

TEST_F(ShareApis, FetchUsesTheLocksThatItsOwnAcknowledgementsFree) {
    produce(300);
    EXPECT_EQ(acquired(fetch("a")), "0-99/1");
    ShareFetchRequest request = fetch_request("a");
    request.topics[0].partitions[0].acknowledgement_batches = {{Offset(0), Offset(99), {accept}}};
    EXPECT_EQ(acquired(serving_.begin(request, 2)), "100-199/1");
}

TEST_F(ShareApis, ReleaseAndExpiryWakeAWaitingFetch) {
    produce(10);
    EXPECT_EQ(acquired(fetch("a")), "0-9/1");
    const auto second = fetch("b");
    serving_.advance(1s);
    serving_.begin(ack_request("a", 2, 3, release), 2);
    EXPECT_EQ(acquired(second), "2-3/2");
    const auto third = fetch("c", 2);
    serving_.advance(28s);
    EXPECT_EQ(acquired(third), "waits");
    serving_.advance(1100ms);
    EXPECT_EQ(acquired(third), "0-1/2");
}

TEST_F(ShareApis, LostConnectionReleasesItsRecords) {
    produce(10);
    EXPECT_EQ(acquired(fetch("a")), "0-9/1");
    serving_.replace_connection();
    EXPECT_EQ(acquired(fetch("b")), "0-9/2");
    EXPECT_EQ(serving_.ask(fetch_request("a"), 2).error_code, ErrorCode::share_session_not_found);
}

TEST_F(ShareApis, RepeatedAcceptWaitsForTheWriteOfTheFirst) {
    produce(10);
    fetch("a");
    const auto first = serving_.begin_with_stalled_disk(ack_request("a", 0, 9, accept), 2);
    const auto second = serving_.begin_with_stalled_disk(ack_request("a", 0, 9, accept), 2);
    EXPECT_FALSE(*first || *second);
    serving_.advance(1ms);
    EXPECT_EQ(error_of_ack(first), ErrorCode::none);
    EXPECT_EQ(error_of_ack(second), ErrorCode::none);
}

TEST_F(ShareApis, StateIsWrittenOnlyAfterItsRecordsAreDurable) {
    const auto waiting = fetch("a");
    const Offset before = serving_.log_end("__share_group_state");
    produce_with_stalled_disk(10);
    EXPECT_EQ(acquired(waiting), "0-9/1");
    const auto accepted = serving_.begin_with_stalled_disk(ack_request("a", 0, 9, accept), 2);
    EXPECT_EQ(serving_.log_end("__share_group_state"), before);
    serving_.advance(1ms);
    EXPECT_EQ(error_of_ack(accepted), ErrorCode::none);
    EXPECT_EQ(serving_.log_end("__share_group_state"), before + 1);
}

TEST_F(ShareApis, ResetFencesTheLeadersState) {
    produce(10);
    fetch("a");
    serving_.ask(reset_request(), 0);
    EXPECT_EQ(error_of_ack(serving_.begin(ack_request("a", 0, 9, accept), 2)), ErrorCode::not_leader_or_follower);
    EXPECT_EQ(acquired(fetch("a")), "0-9/1");
}

TEST_F(ShareApis, EachNeedsItsRightOnTheGroup) {
    constexpr ErrorCode denied = ErrorCode::group_authorization_failed;
    authorizer_.denied = {Operation::read, ResourceType::group};
    EXPECT_EQ(serving_.ask(protocol::ShareGroupHeartbeatRequest{"g", "a"}, 1).error_code, denied);
    EXPECT_EQ(serving_.ask(fetch_request("a"), 2).error_code, denied);
    EXPECT_EQ(serving_.ask(ack_request("a", 0, 0, accept), 2).error_code, denied);
    EXPECT_EQ(serving_.ask(reset_request(), 0).error_code, denied);
    authorizer_.denied = {Operation::describe, ResourceType::group};
    EXPECT_EQ(serving_.ask(protocol::ShareGroupDescribeRequest{{"g"}}, 1).groups.at(0).error_code, denied);
    EXPECT_EQ(serving_.ask(protocol::DescribeShareGroupOffsetsRequest{{{"g"}}}, 1).groups.at(0).error_code, denied);
    authorizer_.denied = {Operation::remove, ResourceType::group};
    EXPECT_EQ(serving_.ask(protocol::DeleteShareGroupOffsetsRequest{"g", {{"jobs"}}}, 0).error_code, denied);
}

TEST_F(ShareApis, EachNeedsItsRightOnTheTopic) {
    constexpr ErrorCode denied = ErrorCode::topic_authorization_failed;
    produce(10);
    fetch("a", 1);
    authorizer_.denied = {Operation::read, ResourceType::topic};
    EXPECT_EQ(serving_.ask(fetch_request("a"), 2).responses.at(0).partitions.at(0).error_code, denied);
    EXPECT_EQ(error_of_ack(serving_.begin(ack_request("a", 0, 0, accept), 2)), denied);
    EXPECT_EQ(serving_.ask(reset_request(), 0).responses.at(0).partitions.at(0).error_code, denied);
    EXPECT_EQ(serving_.ask(protocol::DeleteShareGroupOffsetsRequest{"g", {{"jobs"}}}, 0).responses.at(0).error_code,
              denied);
    authorizer_.denied = {Operation::describe, ResourceType::topic};
    protocol::ShareGroupHeartbeatRequest join{"g", "a"};
    join.subscribed_topic_names = std::vector{protocol::Text("jobs")};
    EXPECT_EQ(serving_.ask(join, 1).error_code, denied);
    const protocol::DescribeShareGroupOffsetsRequest all_topics{{{"g", std::nullopt}}};
    EXPECT_TRUE(serving_.ask(all_topics, 1).groups.at(0).topics.empty());
}

}  // namespace
}  // namespace moldau::api
