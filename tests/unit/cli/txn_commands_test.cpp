// What the commands about transactions ask and tell, over brokers that a test scripts.

#include <gtest/gtest.h>

#include <moldau/protocol/messages/describe_producers.h>
#include <moldau/protocol/messages/describe_transactions.h>
#include <moldau/protocol/messages/find_coordinator.h>
#include <moldau/protocol/messages/init_producer_id.h>
#include <moldau/protocol/messages/list_transactions.h>
#include <moldau/protocol/messages/write_txn_markers.h>

#include "commands_fixture.h"

namespace moldau::cli {
namespace {

using protocol::ErrorCode;
using protocol::Text;

constexpr std::int64_t now_ms = 1'700'000'000'000;
constexpr std::int64_t hour_ms = 3'600'000;

/// Partition 0 of topic t remembers these producers:
///  1, whose transaction began at offset 10 an hour ago, and whose coordinator knows of it;
///  2, whose transaction began at offset 20 an hour ago, and which no coordinator knows;
///  3, whose transaction began at offset 30 just now; 4 without a transaction.
struct TxnCommandsTest : CommandsTest {
    TxnCommandsTest() {
        answer_coordinators();
        using protocol::DescribeProducersRequest;
        cluster.answer<DescribeProducersRequest>([this](const DescribeProducersRequest& request, const Asked&) {
            protocol::DescribeProducersResponse response;
            for (const auto& asked_topic : request.topics) {
                auto& topic = response.topics.emplace_back();
                topic.name = asked_topic.name;
                for (const PartitionIndex index : asked_topic.partition_indexes) {
                    auto& partition = topic.partitions.emplace_back();
                    partition.partition_index = index;
                    partition.error_code = std::exchange(producers_error, ErrorCode::none);
                    if (topic.name != "t" || index != PartitionIndex(0)) continue;
                    add(partition, 1, now_ms - hour_ms, is_aborted(1) ? -1 : 10);
                    add(partition, 2, now_ms - hour_ms, is_aborted(2) ? -1 : 20);
                    add(partition, 3, now_ms, 30);
                    add(partition, 4, now_ms - hour_ms, -1);
                }
            }
            return response;
        });
        using protocol::WriteTxnMarkersRequest;
        cluster.answer<WriteTxnMarkersRequest>([this](const WriteTxnMarkersRequest& request, const Asked&) {
            markers.push_back(request);
            protocol::WriteTxnMarkersResponse response;
            auto& marker = response.markers.emplace_back();
            marker.producer_id = request.markers.front().producer_id;
            auto& topic = marker.topics.emplace_back();
            topic.name = request.markers.front().topics.front().name;
            topic.partitions.emplace_back().error_code = marker_error;
            return response;
        });
    }

    bool is_aborted(std::int64_t id) const {
        return !markers.empty() && markers.back().markers.front().producer_id == ProducerId(id);
    }

    static void add(protocol::DescribeProducersResponse::PartitionResponse& partition, std::int64_t id,
                    std::int64_t last_timestamp, std::int64_t transaction_start) {
        auto& producer = partition.active_producers.emplace_back();
        producer.producer_id = ProducerId(id);
        producer.producer_epoch = 5;
        producer.last_timestamp = Timestamp(last_timestamp);
        producer.coordinator_epoch = id == 1 ? 3 : -1;
        producer.current_txn_start_offset = Offset(transaction_start);
    }

    void answer_coordinators() {
        using protocol::DescribeTransactionsRequest;
        using protocol::FindCoordinatorRequest;
        using protocol::ListTransactionsRequest;
        cluster.answer<FindCoordinatorRequest>([](const FindCoordinatorRequest& request, const Asked&) {
            protocol::FindCoordinatorResponse response;
            auto& found = response.coordinators.emplace_back();
            found.key = request.coordinator_keys.front();
            found.node_id = NodeId(1);
            return response;
        });
        cluster.answer<ListTransactionsRequest>([this](const ListTransactionsRequest& request, const Asked&) {
            listed = request;
            protocol::ListTransactionsResponse response;
            auto& state = response.transaction_states.emplace_back();
            state.transactional_id = Text("pay");
            state.producer_id = ProducerId(1);
            state.transaction_state = Text("Ongoing");
            return response;
        });
        cluster.answer<DescribeTransactionsRequest>([](const DescribeTransactionsRequest& request, const Asked&) {
            protocol::DescribeTransactionsResponse response;
            auto& state = response.transaction_states.emplace_back();
            state.transactional_id = request.transactional_ids.front();
            if (state.transactional_id != "pay") {
                state.error_code = ErrorCode::transactional_id_not_found;
                return response;
            }
            state.transaction_state = Text("Ongoing");
            state.transaction_timeout_ms = 60'000;
            state.transaction_start_time_ms = now_ms - hour_ms;
            state.producer_id = ProducerId(1);
            state.producer_epoch = ProducerEpoch(5);
            auto& topic = state.topics.emplace_back();
            topic.topic = Text("t");
            topic.partitions = {PartitionIndex(0), PartitionIndex(1)};
            return response;
        });
    }

    protocol::ListTransactionsRequest listed;
    std::vector<protocol::WriteTxnMarkersRequest> markers;
    ErrorCode producers_error = ErrorCode::none;
    ErrorCode marker_error = ErrorCode::none;
};

TEST_F(TxnCommandsTest, ListPassesItsFiltersOn) {
    TransactionList asked;
    asked.states = {"Ongoing"};
    asked.producer_ids = {1};
    asked.open_for = std::chrono::minutes(5);
    asked.pattern = "p.*";
    EXPECT_EQ(execute(asked), ExitCode::ok);
    EXPECT_EQ(listed.state_filters.front(), "Ongoing");
    EXPECT_EQ(listed.producer_id_filters.front(), ProducerId(1));
    EXPECT_EQ(listed.duration_filter, 300'000);
    EXPECT_EQ(listed.transactional_id_pattern, Text("p.*"));
    EXPECT_EQ(terminal.output,
              "TRANSACTIONAL ID  STATE    PRODUCER  COORDINATOR\n"
              "pay               Ongoing         1            1\n");
}

TEST_F(TxnCommandsTest, FilterThatABrokerDoesNotKnowIsAnError) {
    using protocol::ApiVersionsRequest;
    cluster.answer<ApiVersionsRequest>([](const ApiVersionsRequest&, const Asked&) {
        protocol::ApiVersionsResponse response;
        for (const protocol::ApiInfo& api : protocol::all_apis())
            response.api_keys.emplace_back() = {
                api.key, api.min_version,
                api.key == protocol::ListTransactionsRequest::api_key ? std::int16_t{1} : api.stable_version};
        return response;
    });
    TransactionList asked;
    asked.pattern = "p.*";
    EXPECT_EQ(execute(asked), ExitCode::failed);
    EXPECT_TRUE(told("the broker offers ListTransactions in versions 0 to 1, and this command needs one from 2"))
        << terminal.error;
}

TEST_F(TxnCommandsTest, DescribeShowsOpenTransactions) {
    EXPECT_EQ(execute(TransactionDescribe{{"pay", "gone"}}, OutputFormat::json), ExitCode::not_found);
    EXPECT_TRUE(terminal.output.starts_with(R"([{"transactional_id":"pay","state":"Ongoing","producer_id":1,)"
                                            R"("producer_epoch":5,"coordinator":1,"timeout_ms":60000,)"))
        << terminal.output;
    EXPECT_TRUE(terminal.output.ends_with(R"("partitions":[{"topic":"t","partition":0},{"topic":"t","partition":1}]}])"
                                          "\n"))
        << terminal.output;
    EXPECT_TRUE(told("transactional id 'gone': ")) << terminal.error;
}

TEST_F(TxnCommandsTest, FindHangingLeavesOutWhatACoordinatorWillEnd) {
    EXPECT_EQ(execute(TransactionFindHanging{}, OutputFormat::json), ExitCode::ok);
    EXPECT_TRUE(terminal.output.starts_with(
        R"([{"topic":"t","partition":0,"start_offset":20,"producer_id":2,"producer_epoch":5,"coordinator_epoch":null,)"))
        << terminal.output;
    EXPECT_EQ(std::ranges::count(terminal.output, '{'), 1);
    EXPECT_EQ(listed.producer_id_filters, (std::vector{ProducerId(1), ProducerId(2)}));
}

TEST_F(TxnCommandsTest, FindHangingLeavesOutYoungTransactions) {
    TransactionFindHanging asked;
    asked.max_transaction_timeout = std::chrono::hours(2);
    EXPECT_EQ(execute(asked), ExitCode::ok);
    EXPECT_EQ(terminal.output, "");
    EXPECT_TRUE(told("there are no hanging transactions\n"));
}

TEST_F(TxnCommandsTest, FindHangingAsksAgainAfterALeaderHasChanged) {
    producers_error = ErrorCode::not_leader_or_follower;
    EXPECT_EQ(execute(TransactionFindHanging{}), ExitCode::ok);
    EXPECT_TRUE(told("'moldau txn abort t --partition 0 --start-offset 20' ends the first of them")) << terminal.error;
}

TEST_F(TxnCommandsTest, AbortWritesTheMarkerOfTheTransactionThatBeginsThere) {
    EXPECT_EQ(execute(TransactionAbort{"t", 0, std::int64_t{20}}), ExitCode::ok);
    ASSERT_EQ(markers.size(), 1U);
    const auto& marker = markers.front().markers.front();
    EXPECT_EQ(marker.producer_id, ProducerId(2));
    EXPECT_EQ(marker.producer_epoch, ProducerEpoch(5));
    EXPECT_EQ(marker.coordinator_epoch, 0);
    EXPECT_FALSE(marker.transaction_result);
    EXPECT_EQ(terminal.output, "Aborted the transaction of producer 2 in partition 0 of topic t.\n");
}

TEST_F(TxnCommandsTest, AbortRefusesATransactionThatItsCoordinatorWillEnd) {
    EXPECT_EQ(execute(TransactionAbort{"t", 0, std::int64_t{10}}), ExitCode::failed);
    EXPECT_TRUE(told("transactional id 'pay' is in the state Ongoing; 'moldau txn force-terminate pay' ends it"))
        << terminal.error;
    EXPECT_EQ(execute(TransactionAbort{"t", 0, TransactionOwner{1, 5, 3}}), ExitCode::failed);
    EXPECT_TRUE(markers.empty());
    EXPECT_EQ(execute(TransactionAbort{"t", 0, std::int64_t{10}, true}), ExitCode::ok);
    EXPECT_EQ(markers.size(), 1U);
}

TEST_F(TxnCommandsTest, AbortWithoutSuchATransactionWritesNothing) {
    EXPECT_EQ(execute(TransactionAbort{"t", 0, std::int64_t{21}}), ExitCode::not_found);
    EXPECT_EQ(execute(TransactionAbort{"t", 9, std::int64_t{20}}), ExitCode::not_found);
    EXPECT_TRUE(markers.empty());
}

TEST_F(TxnCommandsTest, AbortReportsARefusal) {
    marker_error = ErrorCode::invalid_producer_epoch;
    EXPECT_EQ(execute(TransactionAbort{"t", 0, TransactionOwner{8, 1, -1}}), ExitCode::failed);
    EXPECT_EQ(markers.front().markers.front().producer_id, ProducerId(8));
    EXPECT_TRUE(told("INVALID_PRODUCER_EPOCH")) << terminal.error;
}

TEST_F(TxnCommandsTest, DescribeProducersShowsAllProducersOfAPartition) {
    EXPECT_EQ(execute(TransactionProducers{"t", 0, std::nullopt}), ExitCode::ok);
    EXPECT_EQ(std::ranges::count(terminal.output, '\n'), 5);
}

TEST_F(TxnCommandsTest, ForceTerminateBeginsANewProducerForKnownIdsAlone) {
    using protocol::InitProducerIdRequest;
    std::vector<std::string> fenced;
    cluster.answer<InitProducerIdRequest>([&fenced](const InitProducerIdRequest& request, const Asked&) {
        fenced.push_back(request.transactional_id->str());
        return protocol::InitProducerIdResponse();
    });
    EXPECT_EQ(execute(TransactionFence{{"gone", "pay"}}), ExitCode::not_found);
    EXPECT_EQ(fenced, std::vector<std::string>{"pay"});
}

}  // namespace
}  // namespace moldau::cli
